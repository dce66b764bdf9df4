# yaml-language-server: $schema=scenario.schema.json
name: read-quorum
description: >-
  How many followers must a read ask never to be stale? Each write waits for W of the N = 5 followers.
  Right after its acknowledgement, a read asks R of them, and returns the newest version.
shows: >-
  Stale reads become rarer as W or R grows, and end at R + W > N.
metrics: [share, model]
cluster:
  followers: 5
  store: memory
  network: { delay: 0-300 }
steps:
  - name: reads
    stale-reads: { writes: 120, keys: 40, quorum: 1-5, read_quorum: 1-3 }
expect:
  reads: [distance<0.15, failed==0, reads_failed==0]
  # With R + W = N, the R followers of a read can still be those that lack the write.
  reads quorum=2 read_quorum=3: [stale>0]
  reads quorum=3 read_quorum=2: [stale>0]
  reads quorum=4 read_quorum=1: [stale>0]
  # With R + W > N, at least one of them has it.
  reads quorum=3 read_quorum=3: [stale==0]
  reads quorum=4 read_quorum=2: [stale==0]
  reads quorum=4 read_quorum=3: [stale==0]
  reads quorum=5: [stale==0]
accept_slow_machine: true
