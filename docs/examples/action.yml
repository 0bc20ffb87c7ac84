# .github/workflows/simulation.yml in your repository: 500 seeds for each pull request, and 20,000 new ones each night
# on four runners. Replace OWNER with the account that hosts Seedstorm, and `main` with the commit or tag you depend on.
name: simulation

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read
  # For code scanning, which also needs `actions: read` in a private repository.
  security-events: write
  actions: read

jobs:
  campaign:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: OWNER/seedstorm@main
        with:
          seeds: 500

  shard:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    strategy:
      # One failing shard must not cancel the others.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: OWNER/seedstorm@main
        with:
          seeds: 20000
          # The run number times 100,000, so that no two nights share a seed.
          first-seed: ${{ github.run_number }}00000
          shard: ${{ matrix.shard }}/4
          artifact-name: shard-${{ matrix.shard }}

  report:
    needs: shard
    # A shard that fails still leaves a report.
    if: ${{ !cancelled() && needs.shard.result != 'skipped' }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          path: target/shards
      - uses: OWNER/seedstorm@main
        with:
          merge: target/shards/*/report.json
