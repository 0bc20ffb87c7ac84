"""A test suite: what was added can be read."""

import os
import sys

import my_driver

item = int(os.environ["SEEDSTORM_FIRST_VALUE"])
db = my_driver.connect(sys.argv[1], timeout=2)
db.add(item)
assert item in map(int, db.items())
