# Runs a campaign with your crate's runner and publishes its report. docs/examples/action.yml shows how to use it.
name: Seedstorm campaign
description: Run a simulation campaign, and publish its summary, JUnit and SARIF whether it passes or fails.

inputs:
  command:
    description: The command that starts your runner. It is split at whitespace; no shell interprets it.
    default: cargo run --release --example storm --
  working-directory:
    description: Where the command runs. The paths in other inputs are relative to it.
    default: .
  seeds:
    description: How many seeds to run, over all shards. By default, as many as the runner chooses.
  first-seed:
    description: The first seed.
  scenario:
    description: The scenario to run, if the runner has several.
  faults:
    description: The fault profile.
  baseline:
    description: >-
      The report.json of an earlier campaign; the summary says what changed since then. If the file is missing, as
      after a cache miss, the campaign runs without it. Not used for a shard.
  shard:
    description: Run one shard, such as 1/4. A shard publishes only its artifact, which a later job merges.
  merge:
    description: Run no seeds, and merge the shard reports that match this pattern, such as shards/*/report.json.
  out:
    description: The directory for the report. Keep it out of git's view, or the report calls the work tree dirty.
    default: target/seedstorm/report
  artifact-name:
    description: The name of the artifact with that directory. It must be unique in a workflow run.
    default: seedstorm-report
  upload-sarif:
    description: >-
      Whether to send the findings to code scanning, which needs the permission `security-events: write`. Set it to
      false in a repository without code scanning.
    default: "true"

outputs:
  exit-code:
    description: 0 PASS; 1 FAIL; 2 inconclusive or wrong usage. Any other code means the runner did not build or start.
    value: ${{ steps.campaign.outputs.exit-code }}
  report-directory:
    description: The absolute path of the report's directory. Empty if the campaign wrote no report.
    value: ${{ steps.campaign.outputs.directory }}

runs:
  using: composite
  steps:
    # Inputs reach the scripts as environment variables, so that none is ever read as shell code.
    - name: Run the campaign
      id: campaign
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        STORM_COMMAND: ${{ inputs.command }}
        STORM_SEEDS: ${{ inputs.seeds }}
        STORM_FIRST_SEED: ${{ inputs.first-seed }}
        STORM_SCENARIO: ${{ inputs.scenario }}
        STORM_FAULTS: ${{ inputs.faults }}
        STORM_BASELINE: ${{ inputs.baseline }}
        STORM_SHARD: ${{ inputs.shard }}
        STORM_MERGE: ${{ inputs.merge }}
        STORM_OUT: ${{ inputs.out }}
      run: |
        refuse() {
          echo "::error title=Seedstorm::$1"
          echo "exit-code=2" >> "$GITHUB_OUTPUT"
          exit 0
        }
        option() {
          if [ -n "$2" ]; then
            command+=("$1=$2")
          fi
        }

        read -ra command <<< "${STORM_COMMAND//$'\n'/ }"
        [ "${#command[@]}" -gt 0 ] || refuse "The input 'command' is empty: name the command that starts your runner."
        [ -n "$STORM_OUT" ] || refuse "The input 'out' is empty: name a directory for the report."
        if [ -n "$STORM_MERGE" ]; then
          [ -z "$STORM_SHARD" ] || refuse "The inputs 'shard' and 'merge' exclude each other: merge in a later job."
          mapfile -t reports < <(compgen -G "$STORM_MERGE")
          [ "${#reports[@]}" -gt 0 ] || refuse "No file matches the input 'merge': download the shards' artifacts first."
          command+=(merge "${reports[@]}")
        else
          if [ -n "$STORM_SHARD" ]; then
            command+=(sweep "--shard=$STORM_SHARD")
          fi
          option --seeds "$STORM_SEEDS"
          option --first-seed "$STORM_FIRST_SEED"
          option --scenario "$STORM_SCENARIO"
          option --faults "$STORM_FAULTS"
        fi
        if [ -n "$STORM_BASELINE" ] && [ -z "$STORM_SHARD" ]; then
          if [ -f "$STORM_BASELINE" ]; then
            option --baseline "$STORM_BASELINE"
          else
            echo "::notice title=Seedstorm::The baseline file does not exist, so nothing is compared."
          fi
        fi
        option --out "$STORM_OUT"

        # A restored cache may hold an earlier report: only files newer than this one are published.
        started="$(mktemp -p "$RUNNER_TEMP")"
        status=0
        "${command[@]}" || status=$?

        out="$(realpath -m -- "$STORM_OUT")"
        {
          echo "exit-code=$status"
          if [ "$out/report.json" -nt "$started" ]; then
            echo "directory=$out"
          fi
          if [ "$out/summary.md" -nt "$started" ]; then
            echo "summary=$out/summary.md"
          fi
          if [ "$out/findings.sarif" -nt "$started" ]; then
            echo "sarif=$out/findings.sarif"
          fi
        } >> "$GITHUB_OUTPUT"

    - name: Add the summary to the job
      if: ${{ !cancelled() && steps.campaign.outputs.summary != '' }}
      shell: bash
      env:
        SUMMARY: ${{ steps.campaign.outputs.summary }}
      run: cat "$SUMMARY" >> "$GITHUB_STEP_SUMMARY"

    - name: Upload the report, with JUnit and the files of failing seeds
      if: ${{ !cancelled() && steps.campaign.outputs.directory != '' }}
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact-name }}
        path: ${{ steps.campaign.outputs.directory }}

    - name: Upload the findings to code scanning
      if: ${{ !cancelled() && steps.campaign.outputs.sarif != '' && inputs.upload-sarif == 'true' }}
      uses: github/codeql-action/upload-sarif@v4
      with:
        sarif_file: ${{ steps.campaign.outputs.sarif }}

    - name: End with the campaign's exit code
      if: ${{ !cancelled() }}
      shell: bash
      env:
        STATUS: ${{ steps.campaign.outputs.exit-code }}
      run: exit "${STATUS:-2}"
