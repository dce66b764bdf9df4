# yaml-language-server: $schema=scenario.schema.json
name: quorum-lost
why: >-
  The arithmetic of a write quorum: with d of 5 followers down a write succeeds if k is at most 5 - d, and otherwise says within a quarter of a second that too
  few followers acked. All five up, one down, three down, at every k.
cluster:
  followers: 5
  quorum: 1
  store: sqlite
  network: { delay: 10-60 }
steps:
  - name: all-up
    sweep: { quorum: 1-5 }
    load: { writes: 20, concurrency: 10, keys: 10 }
  - kill: n6
  - name: one-down
    sweep: { quorum: 1-5 }
    load: { writes: 20, concurrency: 10, keys: 10 }
  # A lower quorum counts only once a majority of the six nodes wrote it down, so it has to be lowered while four of them run.
  - quorum: 1
  - kill: n4,n5
  - name: three-down
    sweep: { quorum: 1-5 }
    load: { writes: 20, concurrency: 10, keys: 10 }
  - restart: n4,n5,n6
  - parity: { within: 20s }
expect:
  all-up: [failed==0]
  one-down quorum=1: [failed==0]
  one-down quorum=2: [failed==0]
  one-down quorum=3: [failed==0]
  one-down quorum=4: [failed==0]
  one-down quorum=5: [ok==0, failed==n]
  three-down quorum=1: [failed==0]
  three-down quorum=2: [failed==0]
  three-down quorum=3: [ok==0, failed==n]
  three-down quorum=4: [ok==0, failed==n]
  three-down quorum=5: [ok==0, failed==n]
# A row in which every write fails, as it should, has no mean to trust.
accept_inconclusive: true
