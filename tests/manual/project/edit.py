"""Edits a file as a reader of the manual would: edit.py FILE DIFF..."""

import sys
from pathlib import Path

file = Path(sys.argv[1])
for name in sys.argv[2:]:
    lines = Path(name).read_text().splitlines(keepends=True)
    old, new = ("".join(line[1:] for line in lines if line[0] in signs) for signs in (" -", " +"))
    assert file.read_text().count(old) == 1, f"{file} does not have the lines of {name}"
    file.write_text(file.read_text().replace(old, new))
