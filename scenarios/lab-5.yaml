# yaml-language-server: $schema=scenario.schema.json
name: lab-5
description: >-
  Restarts and failures, without simulated delay. It covers 100 concurrent writes, latency at quorum 1, 3 and 5, concurrent reads and writes, a restart that
  keeps the data, and the lab's table of failures: at quorum 3, writes succeed with one of five followers down, and fail with three down. Without the leader,
  reads succeed and writes fail.
shows: >-
  A restart keeps the data. At quorum 3, writes succeed with one follower down, and fail with three down. Without the leader, a
  follower serves a read, and a write fails.
metrics: [mean, p(95), failed, rate, parity]
cluster:
  followers: 5
  quorum: 3
  network: { delay: 0 }
steps:
  - sweep: { quorum: [1, 3, 5] }
    load: { executor: shared-iterations, writes: 100, concurrency: 100, keys: 20, warmup: 200 }
  - quorum: 3
  - name: reads-and-writes
    load: { executor: shared-iterations, writes: 200, concurrency: 20, keys: 20, read_share: 0.5 }
  - put: { key: kept, value: across a restart }
  - restart: all
  - get: { key: kept, expect: { value: across a restart } }
  - parity: { within: 20s }
  - kill: n6
  - name: one-down
    load: { executor: shared-iterations, writes: 20, concurrency: 10, keys: 10 }
  - kill: n4,n5
  - name: three-down
    load: { executor: shared-iterations, writes: 10, concurrency: 10, keys: 10 }
  - kill: leader
  - get: { key: kept, node: n2, read: local, expect: { value: across a restart } }
  - put: { key: kept, value: not stored, expect: { error: unreachable } }
expect:
  sweep: [failed==0, parity==match]
  reads-and-writes: [failed==0, reads_failed==0, reads>0, parity==match]
  one-down: [failed==0, unacked==n]
  three-down: [ok==0, failed==n]
