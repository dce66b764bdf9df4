name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new push to a branch replaces the run of the one before.
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  parts:
    uses: ./.github/workflows/parts.yml
    with:
      list: .ci/run --list --full

  test:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: npm ci
      - run: npm test
      - run: npm run test:extended
      - run: npx vitest run test/e2e/processes/every-system

  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    env:
      KVCTL_TEST_IMAGE: kvctl-node:test
      KVCTL_TEST_REQUIRE: pods
    steps:
      - uses: actions/checkout@v5
      - run: npm ci
      - run: docker build --tag "$KVCTL_TEST_IMAGE" .
      - run: kind create cluster --wait 2m
      - run: kind load docker-image "$KVCTL_TEST_IMAGE"
      - run: npm run test:prerelease -- kubernetes
