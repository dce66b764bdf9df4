# yaml-language-server: $schema=scenario.schema.json
name: read-your-writes
description: >-
  Does a client see its own write? It reads each key right after the acknowledgement: at a follower that lags by 200 ms, at the leader, and at
  the follower with the version of the write as `min_version`.
shows: >-
  At the follower, a client misses its own write. It sees the write at the leader, and with `min_version`, whose read waits for the lag.
metrics: [reads_stale_share, reads_mean]
cluster: { followers: 1, quorum: 0, delay: 200 }
steps:
  - name: follower
    load: { rate: 20, writes: 40, read_after: 0ms, read_from: followers }
  - name: leader
    load: { rate: 20, writes: 40, read_after: 0ms }
  - name: min-version
    load: { rate: 20, writes: 40, read_after: 0ms, read_from: followers, min_version: true }
expect:
  all: [failed==0, reads_failed==0]
  follower: [reads_stale_share>0.5]
  leader: [reads_stale==0]
  min-version: [reads_stale==0]
# A busy machine marks the stale reads, but cannot change them at the leader or with `min_version`.
accept_inconclusive: true
