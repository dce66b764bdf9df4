name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read
  packages: write
  # npm's trusted publishing, which needs no token.
  id-token: write

# A release that has begun is completed.
concurrency:
  group: release

jobs:
  publish:
    # As in ci.yml.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # npm trusts this environment, which can require an approval.
    environment: release
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades install earlier commits.
          fetch-depth: 0
          persist-credentials: false
      # Trusted publishing needs npm 11.5.1, which is newer than that of the runner.
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          check-latest: true
          package-manager-cache: false
      # Without the official images of the databases, the tests of containers use stand-ins.
      - run: .ci/images | xargs -n 1 docker pull
        shell: bash
      - run: npm ci
      - name: Log in and release
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          unset GITHUB_TOKEN
          npm run release -- --registry https://registry.npmjs.org --image "ghcr.io/$GITHUB_REPOSITORY_OWNER/kvctl-node" \
            --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
