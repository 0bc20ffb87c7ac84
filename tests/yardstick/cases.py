"""The record of a case: the TOML behind `#:` at its end."""

import re
import tomllib


def violated(case: str) -> list[str]:
    """The checkers that its run has failed. There are none while the record is still being written."""
    record = "\n".join(line.removeprefix("#:") for line in case.splitlines() if line.startswith("#:"))
    if not record and "\n# Replay: " in case:
        # Up to 6911aa84, which is a baseline, a case named them in its first comments.
        return re.findall(r"(?m)^# (?!harness fault:)(.+?): ", case.partition("\n# Replay: ")[0])
    try:
        return list(tomllib.loads(record).get("run", {}).get("violated", []))
    except tomllib.TOMLDecodeError:
        return []
