"""The record of a case: the TOML behind `#:` at its end."""

import tomllib


def violated(case: str) -> list[str]:
    """The checkers that its run has failed. There are none while the record is still being written."""
    record = "\n".join(line.removeprefix("#:") for line in case.splitlines() if line.startswith("#:"))
    try:
        return list(tomllib.loads(record).get("run", {}).get("violated", []))
    except tomllib.TOMLDecodeError:
        return []
