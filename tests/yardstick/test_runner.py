"""Tests what the yardstick's figures rest on. SEEDSTORM names the command."""

import os
import subprocess
import sys
import tempfile
import tomllib
import unittest
from dataclasses import replace
from pathlib import Path

import bugs
import plain
import table
import tree
from hunt import Result, Setting, hunt

AIMED = """
[faults]
kinds = []
leader = { log = "became leader" }
duration = "2s"

[[faults.trigger]]
kind = "power_loss"

[workload]
duration = "stays"
"""
WELL = "invariant all is well"
# Its invariant fails in every run.
BROKEN = """
[[machine]]
name = "idle"
command = "echo up; sleep 100000"
ready = { log = "up" }
env = { BUG = "${env:BUG}" }

[[invariant]]
name = "all is well"
machine = "idle"
command = "echo it is ${env:BUG}; exit 1"
"""


class Files(unittest.TestCase):
    def test_only_describing_keys_stay(self) -> None:
        expected = {"faults": {"leader": {"log": "became leader"}}, "workload": {"duration": "stays"}}
        self.assertEqual(tomllib.loads(plain.without_aims(AIMED) or ""), expected)

    def test_what_lines_cannot_remove_is_refused(self) -> None:
        self.assertIsNone(plain.without_aims('faults = { kinds = [], recovery = "1s" }\n'))

    def test_every_defect_of_the_gallery_is_hunted(self) -> None:
        entries = bugs.HERE.parent.glob("gallery/*/seedstorm.toml")
        defects = {it.parent.name for it in entries if it.read_text().startswith(("# Defect:", "# New:"))}
        self.assertEqual({target.name for target in bugs.named("gallery")}, defects)

    def test_every_copy_is_plain(self) -> None:
        for bug in bugs.named("gallery") + bugs.named("apps"):
            for target in (bug, bug.control()):
                with self.subTest(target.name), tempfile.TemporaryDirectory() as scratch:
                    file = replace(target, build=()).copy_to(Path(scratch).resolve() / "system", {})
                    for text in (file.read_text(), file.with_name(bug.file).read_text()):
                        self.assertEqual(plain.aims(text), [])


class Figures(unittest.TestCase):
    def test_a_miss_counts_against_the_median(self) -> None:
        def results(*seconds: float | None) -> list[Result]:
            return [Result("apps", str(n), 120, it or 120, 1, 0 if it else None) for n, it in enumerate(seconds)]

        baseline = {it.name: it for it in results(10, 10, 10, None)}
        found, median = table.sums(results(2, 8, None, 1), baseline)
        self.assertEqual(found, "apps: 3 of 4 found, and by the baseline 3 of 4")
        self.assertEqual(median, "median ratio of the 3 that the baseline finds: 0.80")

    def test_an_orphan_counts_and_is_ended(self) -> None:
        tree.adopt_orphans()
        before = tree.cpu()
        burner = "import os, time\nif os.fork(): exit()\nwhile time.process_time() < 0.3: pass\nprint(flush=True)\n"
        with subprocess.Popen([sys.executable, "-c", burner + "time.sleep(600)"], stdout=subprocess.PIPE) as parent:
            assert parent.stdout
            parent.stdout.readline()
        self.assertGreater(tree.cpu() - before, 0.25)
        tree.end_all()
        self.assertEqual(tree.descendants(), {})
        self.assertGreater(tree.cpu() - before, 0.25)


class Hunts(unittest.TestCase):
    def hunt(self, finds: str, says: str, budget: float) -> Result:
        with tempfile.TemporaryDirectory() as directory:
            source = Path(directory).resolve() / "source"
            source.mkdir()
            (source / "seedstorm.toml").write_text(BROKEN)
            target = replace(bugs.named("stock/midnight")[0], directory=source, build=(), finds=(finds,), says=says)
            setting = Setting(Path(os.environ["SEEDSTORM"]).resolve(), dict(os.environ), 7)
            return hunt(target, budget, source.with_name("out"), setting)

    def test_it_ends_at_the_find(self) -> None:
        result = self.hunt(WELL, "it is midnight", 60)
        self.assertEqual((result.seed, result.checker, result.runs, result.error), (7, WELL, 1, ""))

    def test_it_goes_on_past_other_causes(self) -> None:
        result = self.hunt(WELL, r"(?m)^seed = 9$", 60)
        self.assertEqual((result.seed, result.runs, result.others), (9, 3, {WELL: 2}))

    def test_it_ends_at_its_budget(self) -> None:
        result = self.hunt("lost-write", "", 1)
        self.assertIsNone(result.seed)
        self.assertGreaterEqual(result.cpu_seconds, 1)
