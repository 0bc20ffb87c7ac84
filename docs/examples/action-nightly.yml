# .github/workflows/simulation-nightly.yml in your repository: an hour of new seeds each night on four runners, with the
# findings in code scanning. Replace OWNER with the account that hosts Seedstorm, and `main` with a commit.
name: simulation-nightly

on:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read
  # For code scanning, which also needs `actions: read` in a private repository.
  security-events: write
  actions: read

jobs:
  shard:
    runs-on: ubuntu-latest
    strategy:
      # One failing shard must not cancel the others.
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v4
      # Install or build here what the system file runs, unless it names images.
      - uses: OWNER/seedstorm@main
        with:
          for: 1h
          # The run number times ten million, so that no two nights share a seed.
          first-seed: ${{ github.run_number }}0000000
          shard: ${{ matrix.shard }}

  report:
    needs: shard
    # A shard that fails still leaves a report.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: OWNER/seedstorm@main
        with:
          merge: true
          upload-sarif: true
