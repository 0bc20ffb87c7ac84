# .github/workflows/sweep.yml: 20,000 seeds on eight runners, and one report. It is compiled once.
name: sweep

on:
  pull_request:

permissions:
  contents: read
  security-events: write

jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: cargo build --release -p storm --features sim --bin storm
      - uses: actions/upload-artifact@v4
        with:
          name: storm
          path: target/release/storm

  shard:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      # One failing shard must not cancel the others.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: storm
      - name: Sweep
        run: |
          chmod +x storm
          export SEEDSTORM_COMMIT="${GITHUB_SHA::10}"
          ./storm sweep --seeds 20000 --shard ${{ matrix.shard }}/8 --out out
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: out

  report:
    needs: [build, shard]
    # A shard that fails still leaves a report. If one is missing, the merge names it and does not pass.
    if: always() && needs.build.result == 'success'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v4
      - name: Merge
        run: |
          chmod +x storm/storm
          ./storm/storm merge shard-*/report.json --out merged
      - if: always()
        run: cat merged/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: github/codeql-action/upload-sarif@v4
        if: always()
        with:
          sarif_file: merged/findings.sarif
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: merged
          path: merged
