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
import cases
import plain
import records
import spread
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
                    file = target.copy_to(Path(scratch).resolve() / "system")
                    for text in (file.read_text(), file.with_name(bug.file).read_text()):
                        self.assertEqual(plain.aims(text), [])

    def test_every_entry_can_be_named(self) -> None:
        for entry in bugs.GALLERY.glob("*/seedstorm.toml"):
            with self.subTest(entry.parent.name), tempfile.TemporaryDirectory() as scratch:
                (target,) = bugs.named(entry.parent.name)
                self.assertEqual(plain.aims(target.copy_to(Path(scratch).resolve() / "system").read_text()), [])

    def test_a_copy_has_the_scripts_that_it_borrows(self) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            file = bugs.named("mosquitto-double-close")[0].copy_to(Path(scratch).resolve() / "system")
            self.assertTrue((file.parent / "../mosquitto-resent-message/mosquitto_client.py").is_file())

    def test_an_application_is_built_once(self) -> None:
        build = ("sh", "-c", "echo built >>../builds; ln -s /nowhere link")
        with tempfile.TemporaryDirectory() as scratch:
            place = Path(scratch).resolve()
            targets = bugs.built([replace(it, build=build) for it in bugs.named("stock")], place, dict(os.environ))
            self.assertEqual((place / "builds").read_text(), "built\n")
            self.assertTrue(targets[-1].copy_to(place / "system").with_name("link").is_symlink())

    def test_cases_are_read_with_and_without_a_record(self) -> None:
        old = "# no-stop: db ended\n# Replay: seedstorm replay\nseed = 1\n"
        self.assertEqual(cases.violated(old), ["no-stop"])
        self.assertEqual(cases.violated(old + '#: [run]\n#: violated = ["recovery"]\n'), ["recovery"])
        self.assertEqual(cases.violated("# no-stop: db"), [])


class Spread(unittest.TestCase):
    def results(self, *seconds: float | None) -> list[Result]:
        return [Result("apps", "a", 16, it or 17, 3, n if it else None, first_seed=n) for n, it in enumerate(seconds)]

    def test_a_miss_counts_at_the_budget_or_not_at_all(self) -> None:
        now, before = self.results(1, 1, 1), self.results(2, 2, None)[::-1]
        self.assertEqual(spread.row(now, before), "| a | 3 of 3 | 3.0 | 1.00 | 2 of 3 | 3.0 | 4.00 | 0.25 |")
        figures = [line.rpartition(": ")[2] for line in spread.sums(now, before)[1:]]
        self.assertEqual(figures, ["3 of 3 found, and by the baseline 2 of 3", "0.25", "0.50"])

    def test_only_the_same_hunts_are_compared(self) -> None:
        (now,) = self.results(None)
        others = [replace(now, name="b"), replace(now, first_seed=1), replace(now, budget=8)]
        self.assertEqual(spread.row([now], others), "| a | 0 of 1 | 3.0 | 16.00 |  |  |  | none |")
        self.assertIn("has no hunt", spread.sums([now], others)[-1])

    def test_the_baseline_has_every_hunt_of_the_cheapest(self) -> None:
        hunts = [(it.name, seed, spread.BUDGET) for it in bugs.named("cheapest") for seed in spread.FIRST_SEEDS]
        self.assertEqual([(it.name, it.first_seed, it.budget) for it in records.read(records.CHEAPEST)], hunts)

    def test_it_stays_out_of_the_other_baseline(self) -> None:
        self.assertEqual({it.first_seed for it in records.read(records.BASELINE)}, {0})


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
            setting = Setting(Path(os.environ["SEEDSTORM"]).resolve(), dict(os.environ))
            return hunt(target, 7, budget, source.with_name("out"), setting)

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
