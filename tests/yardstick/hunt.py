"""One campaign, until it has found its bug or has used up its CPU time."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from subprocess import DEVNULL

import cases
import tree
from bugs import Target

# No wall time may decide, however busy the machine is. Shrinking is no part of finding.
CAMPAIGN = ["--for", "24h", "--jobs", "1", "--no-shrink", "--seed-wall-limit", "10m"]
# In seconds of wall time: between looks at the failures, at the CPU time, and lines of progress; and for the report.
LOOK, MEASURE, TELL, REPORT = 0.02, 0.5, 60.0, 120.0
CASE, OUTPUT = "case.toml", "output.log"


@dataclass(frozen=True)
class Setting:
    """What all hunts of a command share."""

    binary: Path
    environment: dict[str, str]


@dataclass
class Result:
    """`seed` is that of the find, or of a control's alarm. `cpu_seconds` and `runs` are up to it."""

    set: str
    name: str
    budget: float
    cpu_seconds: float = 0.0
    runs: int = 0
    seed: int | None = None
    checker: str = ""
    # How many other runs have failed, by checker, or had no result.
    others: dict[str, int] = field(default_factory=dict)
    error: str = ""
    first_seed: int = 0


def violations(failure: Path) -> tuple[list[str], str]:
    """The checkers that a failure's case file names, and that file with what the programs have printed."""
    case, output = (it.read_text(errors="replace") if it.exists() else "" for it in (failure / CASE, failure / OUTPUT))
    return cases.violated(case), case + output


class Watch:
    """The failures of a campaign under way, each with the CPU time at which it was written."""

    def __init__(self, target: Target, failures: Path) -> None:
        self.target, self.failures, self.began = target, failures, tree.cpu()
        self.seen: dict[str, float] = {}
        self.sizes: dict[str, list[int]] = {}

    def spent(self) -> float:
        return tree.cpu() - self.began

    def look(self, result: Result) -> None:
        # A failure's files are written one after the other, so the latest is read until there is a later one.
        latest = list(self.seen)[-1:]
        new = sorted(set(os.listdir(self.failures) if self.failures.exists() else ()) - self.seen.keys(), key=seed_of)
        self.seen |= dict.fromkeys(new, self.spent() if new else 0)
        for name in filter(self.has_changed, latest + new):
            checkers, text = violations(self.failures / name)
            if self.seen[name] <= result.budget and (checker := self.target.shown_by(checkers, text)):
                result.seed, result.checker, result.cpu_seconds = seed_of(name), checker, self.seen[name]
                return

    def has_changed(self, name: str) -> bool:
        before, files = self.sizes.get(name), [self.failures / name / it for it in (CASE, OUTPUT)]
        self.sizes[name] = [it.stat().st_size for it in files if it.exists()]
        return before != self.sizes[name]


def seed_of(name: str) -> int:
    return int(name.removeprefix("seed-"))


def follow(campaign: "subprocess.Popen[bytes]", watch: Watch, result: Result) -> None:
    measured = told = time.monotonic()
    while result.seed is None and result.cpu_seconds < result.budget:
        time.sleep(LOOK)
        has_ended = campaign.poll() is not None
        if has_ended or time.monotonic() > measured + MEASURE:
            measured, result.cpu_seconds = time.monotonic(), watch.spent()
        if measured > told + TELL:
            told = measured
            print(f"{result.name}: {result.cpu_seconds:.0f} of {result.budget:.0f} CPU s", file=sys.stderr)
        watch.look(result)
        if has_ended and result.seed is None:
            result.error = f"the campaign ended by itself, with exit code {campaign.returncode}"
            return


def count(report: Path, result: Result, is_control: bool) -> None:
    simulation = json.loads(report.read_text())["simulation"] or {}
    seeds, folded = simulation.get("seeds", []), simulation.get("folded") or {}
    # The campaign may have ended before it had counted the find, or a little after.
    earlier = [it for it in seeds if result.seed is None or it["seed"] < result.seed]
    result.runs = len(earlier) + folded.get("seeds", 0) + (result.seed is not None)
    failed = [it["law"] or "no result" for it in earlier if it["verdict"] != "held"]
    result.others = dict(Counter(failed))
    if result.seed is None and not any(it["verdict"] != "harness_fault" for it in seeds):
        result.error = result.error or "no run has a result"
    # A campaign that is ended is inconclusive for that alone, so its exit code says nothing.
    gaps = simulation.get("gaps", ["this build does not report what a campaign has never exercised"])
    if is_control and result.seed is None and (failed or gaps):
        result.error = result.error or f"the campaign has not passed: {', '.join(sorted({*failed, *gaps}))}"


def hunt(target: Target, first_seed: int, budget: float, place: Path, setting: Setting) -> Result:
    """Leaves the system, the log and the report with its failures in `place`."""
    result = Result(target.set, target.name, budget, first_seed=first_seed)
    shutil.rmtree(place, ignore_errors=True)
    file = target.copy_to(place / "system")
    environment = setting.environment | {"SEEDSTORM_CACHE": str(place / "cache")}
    environment |= {"BUG": target.switch} if target.switch else {}
    command = [str(setting.binary), "test", str(file), *CAMPAIGN, "--first-seed", str(first_seed), "--out", "."]
    tree.adopt_orphans()
    watch = Watch(target, place / "failures")
    with (place / "campaign.log").open("w") as log:
        campaign = subprocess.Popen(command, cwd=place, env=environment, stdin=DEVNULL, stdout=log, stderr=log)
    try:
        follow(campaign, watch, result)
        campaign.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            campaign.wait(REPORT)
    finally:
        tree.end_all()
        shutil.rmtree(place / "cache", ignore_errors=True)
    if (place / "report.json").exists():
        count(place / "report.json", result, target.is_control)
    else:
        result.error = result.error or "the campaign wrote no report"
    result.cpu_seconds = round(result.cpu_seconds, 2)
    return result
