# yaml-language-server: $schema=scenario.schema.json
name: lab-2
description: >-
  The mean at quorums 1 to 5, with delays of up to 1 s. As `kvctl bench` does, it makes 100 writes, 10 in flight, on 10 keys.
  Each higher quorum adds a sixth of a second to the mean latency, as the k-th smallest of five uniform delays predicts:
  166.7, 333.3, 500, 666.7, 833.3 ms.
metrics: [mean, median, p(95), model, parity]
cluster:
  followers: 5
  quorum: 3
  store: memory
  network: { delay: 0-1000 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 100, concurrency: 10, keys: 10 }
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match, abs(mean-model)<40+0.35*model]
  quorum=5: [mean>0.8*model]
accept_slow_machine: true
