# yaml-language-server: $schema=scenario.schema.json
name: lab-4
description: >-
  Delays of 0.1 to 1.0 ms, and 10,000 writes per quorum. These delays are shorter than the cost of a request, so the curve is nearly flat and
  depends on the machine. The verdict reports this. kvctl does not round the delays to whole milliseconds.
cluster:
  followers: 5
  store: memory
  network: { delay: 0.1-1.0 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 10000, concurrency: 20, keys: 100 }
  - parity: { within: 20s }
expect:
  # No acknowledgement may come before its delays. Delays rounded to whole milliseconds would have another mean.
  all: [failed==0, parity==match, min>0.1, mean>floor, abs(floor-model)<0.04]
accept_inconclusive: true
