#!/usr/bin/env bash
# Takes docs/load-wide.png and docs/load-narrow.png: the page of a real run with three faults.
#
#   docs/screenshots.sh             builds loadgen first
#   docs/screenshots.sh PROGRAM     with a loadgen that is there already; LOADGEN can name it, too
#
# Needs chromium on the path, or a browser named by CHROMIUM.
set -euo pipefail
loadgen=${1:-${LOADGEN:-}}
# Before the folder changes, as it may be relative.
loadgen=${loadgen:+$(realpath "$loadgen")}
cd "$(dirname "${BASH_SOURCE[0]}")/.."

browser=${CHROMIUM:-chromium}
if ! command -v "$browser" >/dev/null; then
    echo "$browser is missing: apt-get install chromium" >&2
    exit 2
fi
if [ -z "$loadgen" ]; then
    cargo build --release --bin loadgen
    loadgen="${CARGO_TARGET_DIR:-target}/release/loadgen"
fi

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
# 3 is a limit that was missed. The page is still true.
"$loadgen" --rps 500 --duration 40s --slo 'errors<5%' --quiet --page "$work/load.html" \
    --fault 'at 8s crash @leader for 3s' --fault 'at 19s pause @leader for 3s' \
    --fault 'at 30s isolate @leader for 3s' || [ $? -eq 3 ]

flags=(--headless --disable-gpu --disable-background-networking --hide-scrollbars)
# Chromium's sandbox does not start as root.
[ "$(id -u)" -ne 0 ] || flags+=(--no-sandbox)
flags+=(--user-data-dir="$work/profile")
# A screenshot is as high as the window, so a copy of the page tells its height first.
cp "$work/load.html" "$work/measure.html"
echo '<script>document.body.dataset.pageHeight = document.documentElement.scrollHeight</script>' >>"$work/measure.html"
for shot in wide:1400 narrow:500; do
    width=${shot#*:}
    height=$("$browser" "${flags[@]}" --window-size="$width,600" --dump-dom "file://$work/measure.html" |
        sed -n 's/.*data-page-height="\([0-9]*\)".*/\1/p')
    "$browser" "${flags[@]}" --window-size="$width,${height:?the page did not tell its height}" \
        --screenshot="$PWD/docs/load-${shot%:*}.png" "file://$work/load.html"
done
