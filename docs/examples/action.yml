# .github/workflows/simulation.yml in your repository: 500 seeds of seedstorm.toml for each pull request.
# Replace OWNER with the account that hosts Seedstorm. The Action builds it from source, and caches the build.
on: pull_request
jobs:
  campaign:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      # Install or build here what the system file runs, unless it names images.
      - uses: OWNER/seedstorm@main
        with:
          seeds: 500
