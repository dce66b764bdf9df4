name: Parts

# Runs parts of .ci/run as parallel jobs.
on:
  workflow_call:
    inputs:
      list:
        description: A command that prints the names of the parts, one per line.
        type: string
        required: true

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        shell: bash
        env:
          LIST: ${{ inputs.list }}
        run: echo "parts=$(bash -c "$LIST" | jq --raw-input --null-input --compact-output '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    # Later versions confine MariaDB with AppArmor, so that it cannot use the directories of the tests.
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.part == 'benchmarks' && 120 || 60 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades install earlier commits.
          fetch-depth: 0
      - name: Allow user namespaces, which the tests of full disks and of other machines need
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.part }}
