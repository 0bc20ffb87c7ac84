"""System files as a user writes them who does not know the bug."""

import re
import tomllib

# They describe the system. The other keys of `[faults]` say where to look.
DESCRIBING = ("leader", "recovery")
# No file of an application may have these.
AIMING = ("kinds", "trigger", "at_start")


def aims(text: str) -> list[str]:
    return [key for key in tomllib.loads(text).get("faults", {}) if key in AIMING]


def without_aims(text: str) -> str | None:
    """The file with only the describing keys of `[faults]`, if dropping lines can make it so."""
    expected, kept, table = tomllib.loads(text), [], ""
    for key in set(expected.get("faults", ())) - set(DESCRIBING):
        del expected["faults"][key]
    for line in text.splitlines(keepends=True):
        if header := re.match(r"\[+([\w.]+)\]+\s*(#.*)?$", line):
            table = header[1]
        words = table.split(".") + ([] if header else re.findall(r"^\w+", line))
        is_in_faults = words[0] == "faults" and not (header and table == "faults")
        if not is_in_faults or (words[1:] and words[1] in DESCRIBING):
            kept.append(line)
    plain = "".join(kept)
    try:
        return plain if tomllib.loads(plain) == expected else None
    except tomllib.TOMLDecodeError:
        return None
