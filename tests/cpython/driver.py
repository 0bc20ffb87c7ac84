"""Runs one module of CPython's regression tests, and says on its standard output how each case begins and ends.

    driver.py MODULE

It runs the cases that `wanted.json` names. Without that file it only lists them all. `compare.py` starts it.
"""

from __future__ import annotations

import importlib
import json
import os
import sys
import types
import unittest
from collections.abc import Iterator
from pathlib import Path

MARK = "@@case "
# Cases redirect the standard output, and fork.
OUTPUT, PID = os.dup(1), os.getpid()


def say(case: str, kind: str, detail: str = "") -> None:
    if os.getpid() == PID:
        os.write(OUTPUT, f"\n{MARK}{json.dumps([case, kind, detail])}\n".encode())


class Result(unittest.TestResult):
    def startTest(self, test: unittest.TestCase) -> None:
        self.failures, self.errors, self.skipped = [], [], []
        say(test.id(), "started")

    def stopTest(self, test: unittest.TestCase) -> None:
        if wrong := self.failures + self.errors:
            say(test.id(), "fails", wrong[0][1][-1500:])
        elif self.skipped:
            say(test.id(), "skips", self.skipped[0][1])
        else:
            say(test.id(), "passes")


def cases_in(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        yield from cases_in(test) if isinstance(test, unittest.TestSuite) else [test]


def load(name: str) -> list[unittest.TestCase]:
    if name != "test.test_multiprocessing_fork":
        return list(cases_in(unittest.defaultTestLoader.loadTestsFromName(name)))
    # Some releases do not install this module. Only its cases with processes are taken.
    module = sys.modules[name] = types.ModuleType(name)
    importlib.import_module("test._test_multiprocessing").install_tests_in_module_dict(vars(module), "fork")
    cases = cases_in(unittest.defaultTestLoader.loadTestsFromModule(module))
    return [case for case in cases if ".WithProcesses" in case.id()]


def main() -> None:
    # No resource is switched on, and so not the network either.
    vars(importlib.import_module("test.support")).update(use_resources=[], verbose=0)
    cases, selection = load("test." + sys.argv[1]), Path("wanted.json")
    if selection.exists():
        wanted = set(json.loads(selection.read_text()))
        os.mkdir("scratch")
        os.chdir("scratch")
        unittest.TestSuite(case for case in cases if case.id() in wanted).run(Result())
    else:
        for case in cases:
            say(case.id(), "exists")
    say("", "done")


if __name__ == "__main__":
    main()
