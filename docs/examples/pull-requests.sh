#!/usr/bin/env bash
# Writes pull-request-{good,bad,vacuous}.md beside this script: the summaries of three real campaigns. The bad and the
# vacuous one run with a known bug, and have the good one as their baseline. Nothing is built here: `cargo storm
# mutants` leaves both programs.
#
#   STORM          a release build of storm             target/release/storm
#   STORM_MUTANTS  one with the known bugs              target/mutants/target/release/storm
#   BASELINE       report.json before the good one      a campaign of STORM with other seeds
#   SEEDS          seeds of all but the vacuous one     100
#   BAD            the bug that breaks a law            ack-before-sync
#   VACUOUS        the bug that keeps a fault harmless  sim-disk-never-full
#   SCORE          a mutants.json                       tests/mutants/score.json
set -euo pipefail
# storm takes Ctrl-C for the end of one campaign, and writes its summary.
trap 'exit 130' INT
here=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
target=${CARGO_TARGET_DIR:-$here/../../target}
storm=$(realpath -e "${STORM:-$target/release/storm}")
mutated=$(realpath -e "${STORM_MUTANTS:-$target/mutants/target/release/storm}")
score=$(realpath -e "${SCORE:-$here/../../tests/mutants/score.json}")
baseline=${BASELINE:+$(realpath -e "$BASELINE")}
seeds=${SEEDS:-100}
# Summaries name files relative to this folder.
work=$(mktemp -d)
cd "$work"

# campaign NAME VERDICT COMMAND...
campaign() {
  local name=$1 verdict=$2
  shift 2
  # The verdict is checked instead: exit code 2 is also that of a harness fault.
  "$@" --no-load --score "$score" || true
  if ! grep -qxF "# Seedstorm: $verdict" reports/out/summary.md; then
    echo "the $name campaign is not $verdict: see $work/reports/out" >&2
    exit 1
  fi
  mv reports/out "$name"
}

unset SEEDSTORM_MUTANT
# For a program whose sources are no repository, as the copy with the bugs may be.
SEEDSTORM_COMMIT=${SEEDSTORM_COMMIT:-$(git -C "$here" rev-parse --short=10 HEAD)}
export SEEDSTORM_COMMIT
if [ -z "$baseline" ]; then
  campaign earlier HELD "$storm" --seeds "$seeds" --first-seed "$seeds"
  baseline=earlier/report.json
fi
campaign good HELD "$storm" --seeds "$seeds" --baseline "$baseline"
# The seeds of its baseline: with fewer, rare faults would seem to bite no more.
SEEDSTORM_MUTANT=${BAD:-ack-before-sync} \
  campaign bad VIOLATED "$mutated" --seeds "$seeds" --baseline good/report.json
# A fault that never bites counts from 300 seeds on.
SEEDSTORM_MUTANT=${VACUOUS:-sim-disk-never-full} \
  campaign vacuous VACUOUS "$mutated" --seeds 300 --baseline good/report.json

# Only now, or the later campaigns would report a checkout with changes.
for name in good bad vacuous; do
  summary=$(<"$name/summary.md")
  printf '%s\n' "${summary//"$mutated"/target/mutants/target/release/storm}" >"$here/pull-request-$name.md"
done
rm -r "$work"
