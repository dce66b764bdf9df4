name: Weekly

# These parts depend on the newest versions of other projects, or draw new random cases, so they can fail without a change of kvctl.
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    uses: ./.github/workflows/parts.yml
    with:
      list: .ci/run --list --weekly
