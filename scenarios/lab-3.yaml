# yaml-language-server: $schema=scenario.schema.json
name: lab-3
description: >-
  Quorums 1 to 5, with delays of 10 to 150 ms. It makes 120 writes on 15 keys from 12 clients at every quorum, then 150 writes on 25 keys from 8.
  A leader that waits only for its quorum needs 33, 57, 80, 103 and 127 ms. One that always waits for all followers has a flat curve.
metrics: [mean, median, p(95), model, parity]
cluster:
  followers: 5
  quorum: 5
  store: memory
  network: { delay: 10-150 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 120, concurrency: 12, keys: 15 }
  - name: consistency
    load: { executor: shared-iterations, writes: 150, concurrency: 8, keys: 25 }
  - parity: { within: 10s }
expect:
  all: [failed==0, parity==match, mean>floor, abs(mean-model)<60+0.25*model]
  # A leader that waits for all followers at quorum 1 takes as long as at quorum 5.
  sweep quorum=1: [med<110]
# On a busy laptop a request may cost more than a fifth of these delays. The report marks such rows.
accept_inconclusive: true
accept_slow_machine: true
