"""The command and the programs with which the yardstick and the gallery run."""

import os
import shutil
import subprocess
import sys

from bugs import HERE, Unusable

CHECKOUT = HERE.parent.parent
INSTALLED = 'set -e; source .ci/installed.sh >&2; SEEDSTORM="$SEEDSTORM" SEEDSTORM_PROGRAMS="$programs" env -0'


def install(programs: list[str]) -> None:
    if programs:
        subprocess.run([CHECKOUT / ".ci/programs", *programs], stdout=sys.stderr, check=True)


def environment() -> dict[str, str]:
    """The variables by which both are found. It builds the command unless SEEDSTORM names one."""
    given = {name: value for name, value in os.environ.items() if name != "BUG"}
    if named := given.get("SEEDSTORM"):
        if not (found := shutil.which(named)):
            raise Unusable(f"SEEDSTORM names {named}, which is no program")
        given["SEEDSTORM"] = os.path.abspath(found)
    listed = subprocess.check_output(["bash", "-c", INSTALLED], cwd=CHECKOUT, env=given, text=True)
    return dict(entry.split("=", 1) for entry in listed.split("\0") if entry)
