"""An invariant: no item is there twice."""

import sys

import my_driver

try:
    items = my_driver.connect(sys.argv[1], timeout=2).items()
except OSError:
    sys.exit(75)
sys.exit(len(items) != len(set(items)))
