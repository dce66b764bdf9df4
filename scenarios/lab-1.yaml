# yaml-language-server: $schema=scenario.schema.json
name: lab-1
description: >-
  The median and p95 at quorum 3, within a sweep. It makes 100 writes, 10 in flight, with delays of 0 to 1000 ms, and compares the
  replicas at every quorum. A write at quorum 3 waits for the third of five independent delays, which takes 500 ms on average.
metrics: [mean, median, p(95), parity]
cluster:
  followers: 5
  quorum: 1
  store: memory
  network: { delay: 0-1000 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 100, concurrency: 10, keys: 10 }
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match, abs(mean-model)<40+0.35*model]
  quorum=3: [med>0.6*model, p(95)<2.2*model+40]
accept_slow_machine: true
