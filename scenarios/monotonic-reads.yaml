# yaml-language-server: $schema=scenario.schema.json
name: monotonic-reads
description: >-
  Does it help to read from one fixed follower? The followers lag by 10, 150 and 400 ms, and the reads go to all of them in turn, only to
  the slowest one, or to the leader.
shows: >-
  Reads that change between followers go back in time. Reads at one follower never do, although at the slowest one more of them are stale.
metrics: [reads_backwards_share, reads_stale_share]
cluster:
  followers: 3
  quorum: 1
  store: memory
  network: { delay: "10,n3=150,n4=400" }
steps:
  - name: reads
    sweep: { read_from: [followers, n4, leader] }
    load: { rate: 200, duration: 3s, keys: 5, read_share: 0.8 }
expect:
  all: [failed==0, reads_failed==0]
  reads read_from=followers: [reads_backwards_share>0]
  reads read_from=n4: [reads_backwards_share==0, reads_stale>0]
  reads read_from=leader: [reads_backwards_share==0, reads_stale==0]
