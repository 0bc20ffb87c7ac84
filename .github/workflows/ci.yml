# For those outside: the checks of .ci/run, the advisories of the day, and the main job with its report.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-latest
    container:
      image: rust:1-bookworm
      # Tests make namespaces and mount file systems, and they wait for orphans to be reaped.
      options: --privileged --init --shm-size 2g
    defaults:
      run:
        shell: bash
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4

      - uses: ./.github/actions/debian

      - name: Directories shared by all steps
        run: |
          echo "CARGO_TARGET_DIR=$HOME/.cache/seedstorm/target" >> "$GITHUB_ENV"
          echo "$HOME/.cache/seedstorm/tools/bin" >> "$GITHUB_PATH"

      - uses: actions/cache@v4
        with:
          path: |
            /usr/local/cargo/registry/index
            /usr/local/cargo/registry/cache
            ~/.cache/seedstorm/tools
            ~/.cache/seedstorm/target
          key: ci-bookworm-${{ hashFiles('Cargo.lock') }}
          restore-keys: ci-bookworm-

      - name: Checks
        run: .ci/run

      - name: Report of the main branch, to compare with
        # One that was written in another form cannot be read.
        uses: actions/cache/restore@v4
        with:
          path: ~/.cache/seedstorm/main-report.json
          key: main-report-${{ hashFiles('reports/render/src/model/*.rs') }}-${{ github.run_id }}
          restore-keys: main-report-${{ hashFiles('reports/render/src/model/*.rs') }}-

      - name: Main job
        # The load half depends on the machine: a target that is missed (exit code 3) is shown and does not
        # fail. A violated invariant (1) and a fault of the harness (2) do.
        env:
          SEEDS: 100
        run: |
          status=0 compare=()
          before="$HOME/.cache/seedstorm/main-report.json"
          if [ -f "$before" ]; then
            compare=(--baseline "$before")
          fi
          cargo storm --seeds "$SEEDS" --duration 5s --score tests/mutants/score.json "${compare[@]}" || status=$?
          if [ "$status" -eq 3 ]; then
            status=0
          fi
          exit "$status"

      - name: Summary
        if: always()
        run: |
          if [ -f reports/out/summary.md ]; then
            cat reports/out/summary.md >> "$GITHUB_STEP_SUMMARY"
          fi

      - name: Report for later pull requests
        if: github.ref == 'refs/heads/main'
        run: cp reports/out/report.json ~/.cache/seedstorm/main-report.json

      - uses: actions/cache/save@v4
        if: github.ref == 'refs/heads/main'
        with:
          path: ~/.cache/seedstorm/main-report.json
          key: main-report-${{ hashFiles('reports/render/src/model/*.rs') }}-${{ github.run_id }}

      - name: Report, and what failing seeds left behind
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: reports
          path: reports/out
          if-no-files-found: ignore

  mutants:
    # Known bugs, put back: a seventh of them each time. One that was found before has to be found again.
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: rustup toolchain install stable --profile minimal && rustup default stable

      - name: Hunt
        env:
          PARTS: 7
        run: |
          part=$(( GITHUB_RUN_NUMBER % PARTS + 1 ))
          # Until the first find. The rarest bugs take a minute on average, and must not be lost by chance.
          cargo storm mutants --shard "$part/$PARTS" --campaigns 1 --budget 10m --baseline tests/mutants/score.json

      - name: Score
        if: always()
        run: |
          if [ -f reports/out/mutants.md ]; then
            cat reports/out/mutants.md >> "$GITHUB_STEP_SUMMARY"
          fi

      - name: Page
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: detection-score
          path: reports/out/mutants.html
          if-no-files-found: ignore

  fuzz:
    # A debug build, which notices integer overflows.
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: rustup toolchain install stable --profile minimal && rustup default stable

      - name: A minute for each decoder
        shell: bash
        env:
          SECONDS_EACH: 60
        run: |
          cargo build --profile test --locked -p fuzz --features sim
          target/debug/fuzz --list |
            xargs -P "$(nproc)" -n 1 target/debug/fuzz --seconds "$SECONDS_EACH" --from "$((GITHUB_RUN_NUMBER << 32))"

      - name: Inputs that broke one
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzz
          path: reports/out/fuzz
          if-no-files-found: ignore

      - name: The programs for libFuzzer compile
        # Only their instrumentation needs a nightly toolchain.
        run: |
          cp Cargo.lock tests/fuzz/libfuzzer/
          cargo check --manifest-path tests/fuzz/libfuzzer/Cargo.toml --features sim --bins

  package:
    # Each published crate builds from its own archive. `--cfg madsim` comes from .cargo/config.toml.
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: rustup toolchain install stable --profile minimal && rustup default stable

      - name: Package and verify
        # In one command, so that they find each other without being on crates.io.
        run: |
          listed="$(.ci/packages published)"
          mapfile -t names <<<"$listed"
          cargo package --locked "${names[@]/#/--package=}"
          cargo package --locked --all-features "${names[@]/#/--package=}"

  msrv:
    # The oldest Rust that is supported: `rust-version` in Cargo.toml.
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: |
          version="$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)"
          rustup toolchain install "$version" --profile minimal && rustup default "$version"

      - name: Check
        run: |
          cargo check --locked --workspace --all-targets
          cargo check --locked --workspace --all-targets --features sim

  advisories:
    # Apart from the checks: a new advisory turns this red without any change here.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4

      - name: Rust
        run: rustup toolchain install stable --profile minimal && rustup default stable

      - uses: actions/cache@v4
        with:
          path: ~/.cache/seedstorm/tools
          key: cargo-deny-0.20-${{ runner.os }}

      - name: Advisories
        run: |
          tools="$HOME/.cache/seedstorm/tools"
          if [ ! -x "$tools/bin/cargo-deny" ]; then
            cargo install cargo-deny --locked --version '^0.20' --root "$tools"
          fi
          PATH="$tools/bin:$PATH" cargo deny check advisories

  api:
    # The public API of the packages that are published, against the last release. Until a release has a tag, what it
    # finds fails nothing: the tool takes a re-export from another package for a missing item, and tests/frozen decides.
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      # As docs.rs builds them. `cargo semver-checks` passes both on.
      RUSTFLAGS: --cfg madsim
      RUSTDOCFLAGS: --cfg madsim
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0

      - name: Rust
        id: rust
        run: |
          rustup toolchain install stable --profile minimal && rustup default stable
          echo "version=$(rustc --version | cut -d ' ' -f 2)" >> "$GITHUB_OUTPUT"

      # Each version of Rust describes crates in its own form, which only a recent tool reads.
      - uses: actions/cache@v4
        with:
          path: ~/.cache/seedstorm/tools
          key: cargo-semver-checks-${{ runner.os }}-${{ steps.rust.outputs.version }}

      - name: Compare
        run: |
          tools="$HOME/.cache/seedstorm/tools"
          if [ ! -x "$tools/bin/cargo-semver-checks" ]; then
            RUSTFLAGS='' cargo install cargo-semver-checks --locked --root "$tools"
          fi
          released="$(git describe --tags --abbrev=0 2>/dev/null || true)"
          baseline="${released:-4f6a6bd2}"
          listed="$(.ci/packages comparable "$baseline")"
          mapfile -t names <<<"$listed"
          status=0
          PATH="$tools/bin:$PATH" cargo semver-checks --all-features --baseline-rev "$baseline" \
            "${names[@]/#/--package=}" || status=$?
          if [ "$status" -ne 0 ] && [ -z "$released" ]; then
            echo "::warning title=The public API has changed::See the log of this job. tests/frozen decides."
            status=0
          fi
          exit "$status"
