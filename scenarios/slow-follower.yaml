# yaml-language-server: $schema=scenario.schema.json
name: slow-follower
description: >-
  One of five followers is slow. Only at quorum 5 do writes wait for it. It receives every write late, but loses none,
  and in the end it is in sync with the leader.
metrics: [mean, model, lag_max]
cluster:
  followers: 5
  quorum: 3
  store: memory
  network: { delay: "0-100,n6=800" }
steps:
  - sweep: { quorum: 1-5 }
    load: { writes: 60, concurrency: 10, keys: 10 }
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match, abs(mean-model)<100+0.35*model]
  quorum=4: [max<700]
  quorum=5: [min>=800]
accept_inconclusive: true
accept_slow_machine: true
