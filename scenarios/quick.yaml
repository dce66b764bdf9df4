# yaml-language-server: $schema=scenario.schema.json
name: quick
description: >-
  Three quorums, and a follower that crashes. It catches up after its restart, and the replicas are compared.
shows: >-
  No write fails when a follower crashes, and it catches up after its restart.
metrics: [mean, p(95), failed, parity]
cluster:
  followers: 3
  store: memory
  network: { delay: 50-200 }
steps:
  - sweep: { quorum: 1-3 }
    load: { writes: 40, keys: 5 }
  - quorum: 2
  - name: crash
    load: { rate: 50, duration: 3s, keys: 5 }
    during:
      - { at: 500ms, kill: n4 }
  - restart: n4
  - parity: { within: 10s }
expect:
  all: [failed==0]
  sweep: [parity==match]
