# yaml-language-server: $schema=scenario.schema.json
name: lab-4
description: >-
  Delays of 0.1 to 1.0 ms, and 10,000 writes per quorum. These delays are shorter than the cost of a request. In the first sweep, 20 clients
  saturate the processors, so the latency is mostly their queue, and the curve is nearly flat. The second sweep sends 2,000 writes, one at a
  time, so it shows the 0.6 ms by which quorum 5 waits longer than quorum 1. Both depend on the machine, and the verdict reports this. kvctl
  does not round the delays.
metrics: [mean, median, p(95), rate, parity]
cluster:
  followers: 5
  store: memory
  network: { delay: 0.1-1.0 }
# The two sweeps are named `sweep` and `one-at-a-time`, in the column `sweep` of summary.csv and in the list `sweeps` of the JSON.
# To set a threshold for one sweep, use its name, as in --set 'expect.sweep=[rate>1000]'.
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 10000, concurrency: 20, keys: 100 }
  - parity: { within: 20s }
  - name: one-at-a-time
    sweep: { quorum: all }
    load: { writes: 2000, duration: 10s, concurrency: 1, keys: 100 }
expect:
  # No acknowledgement may come before its delays. Delays rounded to whole milliseconds would have another mean.
  # The sampling error of that mean grows with the delays.
  all: [failed==0, parity==match, min>0.1, mean>floor, abs(floor-model)<0.04+0.05*model]
accept_inconclusive: true
