# Builds the archive and the wheel, leaves them in the artifact `dist`, and tries them as a user gets them. A release
# calls it, and so does every night.
name: package

on:
  workflow_call:
    inputs:
      tag:
        description: The tag that is being released, which has to name the version.
        type: string

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-latest
    # The Dockerfile's compiler. The C library is not this image's, but the older one of .ci/portable-build.
    container: rust:1.100.1-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - name: The tag names the version
        if: inputs.tag != ''
        env:
          TAG: ${{ inputs.tag }}
        run: |
          id="$(cargo pkgid --locked -p seedstorm-cli)"
          if [ "v${id##*[#@]}" != "$TAG" ]; then
            echo "::error::The tag is $TAG, but Cargo.toml has version ${id##*[#@]}."
            exit 1
          fi

      - name: Python
        run: apt-get update && apt-get install --yes --no-install-recommends python3-venv

      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - name: Build and pack
        run: |
          binary="$(SEEDSTORM_COMMIT="${GITHUB_SHA::10}" .ci/portable-build)"
          .ci/release "$binary" dist

      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist
          if-no-files-found: error

  install:
    # On another system than the one that built them.
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist

      - name: Install with tar, pip and uvx, and run the manual's first example
        run: .ci/install release dist

      - name: The Action, with this archive as its release
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install --quiet pyyaml
          "$RUNNER_TEMP/venv/bin/python" .ci/action/try dist

  debian:
    # Without Rust, Python or a C compiler.
    needs: build
    runs-on: ubuntu-latest
    container:
      image: debian:12-slim
      options: --security-opt seccomp=unconfined
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist

      - name: Unpack, and run the built-in example and the main job's seeds
        run: |
          mkdir unpacked example
          tar --extract --strip-components 1 --file dist/seedstorm-*.tar.gz --directory unpacked
          cd example
          ../unpacked/seedstorm init
          ../unpacked/seedstorm test --seeds 5
          ../unpacked/cluster/storm --seeds 5 --no-load

  oldest:
    # On glibc 2.28, the oldest that a release runs on.
    needs: build
    runs-on: ubuntu-latest
    container:
      image: almalinux:8
      options: --security-opt seccomp=unconfined
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist

      - name: Install the wheel, and run the built-in example
        run: |
          dnf install --assumeyes python3.11-pip
          python3.11 -m venv venv
          venv/bin/pip install --no-index dist/seedstorm-*.whl
          mkdir example
          cd example
          ../venv/bin/seedstorm init
          ../venv/bin/seedstorm test --seeds 5
