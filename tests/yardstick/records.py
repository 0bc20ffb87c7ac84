"""Figures in JSON, with what it takes to compare them."""

import json
import os
import platform
import re
from dataclasses import asdict
from pathlib import Path

from bugs import HERE, Unusable
from hunt import CAMPAIGN, Result, Setting

BASELINE = HERE / "baseline"
# It is of another release than the rest of its directory, so it is read only by its name.
CHEAPEST = BASELINE / "cheapest.json"


def write(file: Path, results: list[Result], setting: Setting, jobs: int) -> None:
    models = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    record = {
        "build": setting.binary.name,
        "machine": {"processor": next(iter(models), ""), "cpus": os.cpu_count(), "linux": platform.release()},
        "method": {
            "command": " ".join(["seedstorm test FILE", *CAMPAIGN, "--first-seed", "FIRST_SEED"]),
            "cpu": "user and system time of all its processes, with an empty cache of set-ups",
            "techniques": setting.environment.get("SEEDSTORM_TECHNIQUES", "all"),
            "campaigns_at_a_time": jobs,
        },
        "results": [asdict(result) for result in results],
    }
    file.write_text(json.dumps(record, indent=2) + "\n")


def read(path: Path) -> list[Result]:
    """Of a file, or of all in a directory."""
    results = []
    for file in sorted(set(path.resolve().glob("*.json")) - {CHEAPEST}) if path.is_dir() else [path]:
        try:
            results += [Result(**result) for result in json.loads(file.read_text())["results"]]
        except (ValueError, KeyError, TypeError) as error:
            raise Unusable(f"{file} was not written by --json: {error!r}") from error
    return [result for result in results if not result.error]
