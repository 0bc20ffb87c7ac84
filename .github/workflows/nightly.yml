# What takes too long for every change: .ci/nightly.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # On Debian 12, as a release is: a binary that is built on the runner itself needs a newer C library.
  release:
    uses: ./.github/workflows/package.yml

  nightly:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: nightly, parts: "", minutes: 240 }
          - { name: yardstick, parts: yardstick, minutes: 240 }
    name: ${{ matrix.name }}
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: rustup toolchain install stable --profile minimal --component rustfmt,clippy && rustup default stable

      - uses: actions/cache@v4
        with:
          path: |
            ~/.cargo/registry/index
            ~/.cargo/registry/cache
            ~/.cache/seedstorm/tools
          key: ${{ matrix.name }}-${{ runner.os }}-${{ hashFiles('Cargo.lock') }}
          restore-keys: ${{ matrix.name }}-${{ runner.os }}-

      - uses: mamba-org/setup-micromamba@v2

      - name: User namespaces, for load on real programs
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0

      - name: Checks
        run: .ci/nightly ${{ matrix.parts }}

      - name: The yardstick's tables
        if: always() && matrix.name == 'yardstick'
        run: for table in reports/out/yardstick/*.md; do cat "$table" && echo; done >>"$GITHUB_STEP_SUMMARY"

      - name: What failures left behind
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.name }}
          path: |
            reports/out
            !reports/out/yardstick/**/system/**
          if-no-files-found: ignore
