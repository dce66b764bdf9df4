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
  check:
    # Later versions confine MariaDB with AppArmor, so that it cannot use the directories of the tests.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades install earlier commits.
          fetch-depth: 0
      # The tests of containers need the image that the nodes are built from.
      - run: docker pull node:24-slim
      - run: .ci/run

  test:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, ubuntu-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - run: npm ci
      - run: npm test

  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - name: Start deploy/kubernetes.yaml
        run: |
          image="kvctl-node:$(jq -r .version package.json)"
          docker build --tag "$image" .
          kind create cluster --wait 2m
          kind load docker-image "$image"
          kubectl create secret generic kvctl-token --from-literal="token=$(openssl rand -hex 24)"
          kubectl apply -f deploy/kubernetes.yaml
          kubectl rollout status statefulset/kvctl --timeout 5m
      - name: Write, delete the pod of the leader, and read
        # With pipefail.
        shell: bash
        run: |
          request() { kubectl exec -i "kvctl-$1" -- node - "${@:2}" <test/deploy/request.cjs; }
          leader() {
            for _ in $(seq 30); do
              for n in 1 2 3 4 5 6; do
                if request "$n" GET /status | jq -e '.role == "leader"' >/dev/null; then echo "$n"; return; fi
              done
              sleep 1
            done
            return 1
          }
          old=$(leader)
          request "$old" PUT /kv/greeting '{"value":"hello"}' | jq -e .quorum_met
          kubectl delete pod "kvctl-$old"
          kubectl wait --for=create "pod/kvctl-$old" --timeout 1m
          kubectl wait --for=condition=Ready pod --selector app=kvctl --timeout 5m
          request "$(leader)" GET '/kv/greeting?read=linearizable' | jq -e '.value == "hello"'
          request "$old" GET '/kv/greeting?read=local' | jq -e '.value == "hello"'
      - if: failure()
        run: kubectl describe pods && kubectl logs --selector app=kvctl --prefix --tail 100
