name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read
  packages: write

# A release that has begun is completed.
concurrency:
  group: release

jobs:
  publish:
    runs-on: ubuntu-latest
    timeout-minutes: 75
    # Holds the secret NPM_TOKEN, and can require an approval.
    environment: release
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades install an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      # The tests of containers need the image that the nodes are built from.
      - run: docker pull node:24-slim
      - run: npm ci
      - name: Log in and release
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          npm config set //registry.npmjs.org/:_authToken "$NPM_TOKEN"
          unset GITHUB_TOKEN NPM_TOKEN
          npm run release -- --registry https://registry.npmjs.org --image "ghcr.io/$GITHUB_REPOSITORY_OWNER/kvctl-node"
