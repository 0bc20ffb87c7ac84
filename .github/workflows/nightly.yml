# What takes too long for every change: .ci/nightly.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    uses: ./.github/workflows/package.yml

  nightly:
    runs-on: ubuntu-latest
    container:
      image: rust:1-bookworm
      # Tests make namespaces and mount file systems, and they wait for orphans to be reaped.
      options: --privileged --init --shm-size 2g
    defaults:
      run:
        shell: bash
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: nightly, parts: "", minutes: 360 }
          - { name: yardstick, parts: yardstick, minutes: 240 }
    name: ${{ matrix.name }}
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - uses: actions/checkout@v4

      - uses: ./.github/actions/debian

      - uses: actions/cache@v4
        with:
          path: |
            /usr/local/cargo/registry/index
            /usr/local/cargo/registry/cache
            ~/.cache/seedstorm/tools
          key: ${{ matrix.name }}-bookworm-${{ hashFiles('Cargo.lock') }}
          restore-keys: ${{ matrix.name }}-bookworm-

      # The part `engine` starts a Podman: the runner's Docker has its ports and paths outside this container.
      - name: Checks
        # In the checkout, so that a run that is cut short leaves its reports there.
        run: CI_IN_PLACE=1 .ci/nightly ${{ matrix.parts }}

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
