# yaml-language-server: $schema=scenario.schema.json
name: replica-reads
description: >-
  How many reads at followers are stale at each quorum? The scenario also shows what a follower returns during
  and after a partition, and whether reads go on without a leader.
shows: >-
  Followers serve all reads, even during a partition and without a leader. Some reads are stale at quorum 1 and with a partition,
  and none at quorum 3.
metrics: [reads_stale_share, reads_failed]
cluster:
  followers: 3
  network: { delay: 0-400 }
steps:
  - name: steady
    sweep: { quorum: 1-3 }
    load: { rate: 100, duration: 3s, read_share: 0.7, read_from: followers }
  - name: cut-off
    quorum: 2
    load: { rate: 100, duration: 7s, read_share: 0.7, read_from: followers }
    during:
      - { at: 1s, partition: n4 }
      - { at: 4s, heal: all }
  - name: no-leader
    load: { rate: 100, duration: 7s, read_share: 0.7, read_from: followers }
    during:
      - { at: 4s, kill: leader }
expect:
  all: [reads_failed==0]
  steady quorum=1: [reads_stale>0]
  # At quorum 3, every follower has a write before it is acknowledged.
  steady quorum=3: [reads_stale==0]
  cut-off: [failed==0, reads_stale>30, lag_max>2s]
  no-leader: [failed>0]
