# On a version tag: builds the Linux archive of `seedstorm`, tries it, and attaches it to the tag's release.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  ARCHIVE: seedstorm-${{ github.ref_name }}-x86_64-unknown-linux-gnu

jobs:
  build:
    runs-on: ubuntu-latest
    # The Dockerfile's compiler. Its C library is older than the runner's, so the binary runs on more systems.
    container: rust:1.90.0-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - name: The tag names the version
        run: |
          id="$(cargo pkgid --locked -p seedstorm-cli)"
          if [ "v${id##*[#@]}" != "$GITHUB_REF_NAME" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Cargo.toml has version ${id##*[#@]}."
            exit 1
          fi

      - name: Build
        run: SEEDSTORM_COMMIT="${GITHUB_SHA::10}" cargo build --release --locked -p seedstorm-cli

      - name: Pack
        run: |
          mkdir -p dist "$ARCHIVE/completions"
          cp target/release/seedstorm README.md LICENSE-APACHE LICENSE-MIT "$ARCHIVE"
          "$ARCHIVE/seedstorm" completions bash > "$ARCHIVE/completions/seedstorm.bash"
          "$ARCHIVE/seedstorm" completions zsh > "$ARCHIVE/completions/_seedstorm"
          "$ARCHIVE/seedstorm" completions fish > "$ARCHIVE/completions/seedstorm.fish"
          tar --create --gzip --owner=0 --group=0 --sort=name --file "dist/$ARCHIVE.tar.gz" "$ARCHIVE"
          cd dist
          sha256sum "$ARCHIVE.tar.gz" > "$ARCHIVE.tar.gz.sha256"

      - uses: actions/upload-artifact@v4
        with:
          name: archive
          path: dist
          if-no-files-found: error

  smoke-test:
    # The archive as a user gets it, on another system than the one that built it.
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v4
        with:
          name: archive
          path: dist

      - name: Unpack, send load to nginx, and check histories
        working-directory: dist
        run: |
          sha256sum --check "$ARCHIVE.tar.gz.sha256"
          tar --extract --file "$ARCHIVE.tar.gz"
          test "$("$ARCHIVE/seedstorm" --version)" = "seedstorm ${GITHUB_REF_NAME#v}"
          bash -n "$ARCHIVE/completions/seedstorm.bash"
          ../.ci/install try "$ARCHIVE/seedstorm"

  publish:
    # The only job that may write, and it runs none of the repository's code.
    needs: smoke-test
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: archive
          path: dist

      - name: Attach the archive to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          # The release exists already if it was drafted by hand, or if this job is run again.
          if gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" dist/* --clobber
          else
            options=(--verify-tag --notes "See CHANGELOG.md for what changed.")
            if [[ "$GITHUB_REF_NAME" == *-* ]]; then
              options+=(--prerelease)
            fi
            gh release create "$GITHUB_REF_NAME" dist/* "${options[@]}"
          fi
