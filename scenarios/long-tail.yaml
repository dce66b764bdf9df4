# yaml-language-server: $schema=scenario.schema.json
name: long-tail
description: >-
  Delays with a long tail (lognormal, median 30 ms). The mean says little about them. The quorum decides how much of the tail affects a write:
  at quorum 1 the fastest of five messages counts, and at quorum 5 the slowest one.
metrics: [mean, median, p(95), p(99)]
cluster:
  followers: 5
  quorum: 3
  store: memory
  network: { delay: "lognormal:30,1" }
steps:
  - sweep: { quorum: 1-5 }
    load: { writes: 150, concurrency: 10, keys: 10 }
  - parity: { within: 60s }
expect:
  all: [failed==0, parity==match, abs(med-floor)<60+0.5*floor]
  quorum=1: [med<80]
  # The median of the worst of five is above the 87th percentile of one delay: 30 e^1.13 = 93 ms.
  quorum=5: [med>60, floor>60, p(95)>1.5*med]
accept_inconclusive: true
accept_slow_machine: true
