name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

# A release that has begun is completed.
concurrency:
  group: release

jobs:
  parts:
    uses: ./.github/workflows/parts.yml
    with:
      list: .ci/run --list --release

  publish:
    needs: parts
    permissions:
      contents: read
      packages: write
      # npm's trusted publishing, which needs no token.
      id-token: write
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    # npm trusts this environment, which can require an approval.
    environment: release
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Trusted publishing needs npm 11.5.1, which is newer than that of the runner.
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          check-latest: true
          package-manager-cache: false
      - run: npm ci
      - name: Log in and release
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          unset GITHUB_TOKEN
          npm run release -- --tested --registry https://registry.npmjs.org --image "ghcr.io/$GITHUB_REPOSITORY_OWNER/kvctl-node" \
            --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
