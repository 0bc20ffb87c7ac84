#!/usr/bin/env bash
# Writes pull-request-{good,bad,vacuous}.md beside this script: the summaries of three real campaigns. The bad and the
# vacuous one run with a known bug, and have the good one as their baseline.
#
#   docs/examples/pull-requests.sh [STORM [STORM_WITH_MUTANTS]]
#
# `cargo storm mutants` builds both programs. BAD and VACUOUS name other mutants, SCORE another mutants.json. SEEDS is
# 300, the fewest at which a fault that never bites counts; BAD_SEEDS is 40.
set -euo pipefail
here=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
target=${CARGO_TARGET_DIR:-$here/../../target}
storm=$(realpath -e "${1:-$target/release/storm}")
mutated=$(realpath -e "${2:-$target/mutants/target/release/storm}")
score=$(realpath -e "${SCORE:-$here/../../tests/mutants/score.json}")
# Summaries name files relative to this folder.
work=$(mktemp -d)
cd "$work"

# campaign NAME VERDICT COMMAND...
campaign() {
  local name=$1 verdict=$2
  shift 2
  # The verdict is checked instead: exit code 2 is also that of a harness fault.
  "$@" --no-load --score "$score" || true
  mv reports/out "$name"
  if [ "$(head -n 1 "$name/summary.md")" != "# Seedstorm: $verdict" ]; then
    echo "the $name campaign is not $verdict: see $work/$name" >&2
    exit 1
  fi
}

unset SEEDSTORM_MUTANT
# The copy with the bugs is no repository.
SEEDSTORM_COMMIT=$(git -C "$here" rev-parse --short=10 HEAD)
export SEEDSTORM_COMMIT
campaign good HELD "$storm" --seeds "${SEEDS:-300}"
SEEDSTORM_MUTANT=${BAD:-ack-before-sync} \
  campaign bad VIOLATED "$mutated" --seeds "${BAD_SEEDS:-40}" --baseline good/report.json
SEEDSTORM_MUTANT=${VACUOUS:-sim-disk-never-full} \
  campaign vacuous VACUOUS "$mutated" --seeds "${SEEDS:-300}" --baseline good/report.json

# Only now, or the later campaigns would report a checkout with changes.
for name in good bad vacuous; do
  sed "s|$mutated|target/mutants/target/release/storm|g" "$name/summary.md" >"$here/pull-request-$name.md"
done
rm -r "$work"
