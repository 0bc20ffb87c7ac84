# For a job in the container rust:1-bookworm. The checks take programs from Debian's releases, and the gallery's cases
# were recorded with Debian 12's libraries and Python, so they cannot run on the runner's own Ubuntu.
name: Debian 12
description: Install what .ci/run and .ci/nightly expect of their host.

runs:
  using: composite
  steps:
    - name: Packages
      shell: bash
      run: |
        apt-get update
        apt-get install --yes --no-install-recommends chromium gdb iproute2 procps python3-venv
        rustup component add rustfmt clippy
        # The runner's user has made the checkout, and root works in it.
        git config --system --add safe.directory '*'

    # Debian's Node.js is too old for some of the gallery's packages.
    - uses: actions/setup-node@v4
      with:
        node-version: 26

    - name: Node.js, where system files look for it
      shell: bash
      run: install "$(command -v node)" /usr/bin/node

    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none

    - name: User namespaces, for load on real programs
      shell: bash
      run: sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
