"""Checks the lines in the report of a till: `blame.py LANGUAGE REPORT`."""

import json
import sys
from pathlib import Path

ROUTES = ("/deposits", "/payments", "/transfers")

language, report = sys.argv[1:]
simulation = json.loads(Path(report).read_text())["simulation"]
causes = [cause["damage"] for cause in simulation["causes"] if cause.get("damage")]
missed = [route for route in ROUTES if not any(route in cause["headline"] for cause in causes)]
lines = [(cause["headline"], source["frames"][0]) for cause in causes for source in cause["sources"]]
wrong = [line for headline, line in lines if line["text"].rpartition("blame: ")[2] not in headline or not line["text"]]
placed = sum(bool(cause["sources"]) for cause in causes)
is_right = not missed and not wrong and 5 * placed >= 4 * len(causes)
print(f"{'ok   ' if is_right else 'WRONG'}  {language}: {placed} of {len(causes)} causes have a line", *missed, *wrong)
sys.exit(not is_right)
