"""A test suite: what was added can be read."""

import os
import sys

import my_driver

item = int(os.environ["SEEDSTORM_FIRST_VALUE"])
my_driver.connect(sys.argv[1], timeout=2).add(item)
assert item in map(int, my_driver.connect(sys.argv[1], timeout=2).items())
