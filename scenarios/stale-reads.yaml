# yaml-language-server: $schema=scenario.schema.json
name: stale-reads
description: >-
  How often does a read at a follower miss a write? The scenario measures this by the time since the acknowledgement at quorum 1, 3 and 5, and compares it with a
  prediction from the sampled delays. Immediately after the acknowledgement, (N - k)/N of the followers lack the write: 80 %, 40 %, none.
shows: >-
  Right after the acknowledgement, most reads at a follower miss the write at quorum 1, fewer at quorum 3, and none at quorum 5.
metrics: [share]
cluster:
  followers: 5
  quorum: 1
  store: memory
  network: { delay: 0-400 }
steps:
  - name: one-ack
    stale-reads: { writes: 120, keys: 40, quorum: 1, after: [0ms, 50ms, 100ms, 150ms, 200ms, 300ms, 400ms] }
  - name: three-acks
    stale-reads: { writes: 120, keys: 40, quorum: 3, after: [0ms, 50ms, 100ms, 150ms, 200ms, 300ms, 400ms] }
  - name: all-acks
    stale-reads: { writes: 60, keys: 40, quorum: 5, after: [0ms, 100ms, 400ms] }
  - parity: { within: 10s }
expect:
  one-ack: [distance<0.15, failed==0]
  one-ack after=0ms: [share>0.6]
  three-acks: [distance<0.15, failed==0]
  three-acks after=0ms: [share>0.2, share<0.6]
  # Every follower that acked has the write: with all five acks no read can be stale.
  all-acks: [stale==0, failed==0, reads_failed==0]
accept_slow_machine: true
