# .github/workflows/simulation.yml in your repository: 2,000 seeds of seedstorm.toml on four runners, and one report.
# Replace OWNER with the account that hosts Seedstorm. The Action builds it from source, and caches the build.
# A shard that fails does not cancel the others, and it leaves a report, so the merge runs then too.
on: pull_request
jobs:
  shard:
    runs-on: ubuntu-latest
    strategy: { fail-fast: false, matrix: { shard: [1/4, 2/4, 3/4, 4/4] } }
    steps:
      - uses: actions/checkout@v4
      - { uses: OWNER/seedstorm@main, with: { seeds: 2000, shard: "${{ matrix.shard }}" } }
  report: { needs: shard, if: "!cancelled()", runs-on: ubuntu-latest,
            steps: [{ uses: OWNER/seedstorm@main, with: { merge: true } }] }
