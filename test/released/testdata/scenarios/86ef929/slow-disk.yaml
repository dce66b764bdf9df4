# yaml-language-server: $schema=scenario.schema.json
name: slow-disk
why: >-
  A disk takes 300 ms longer for every write. If it is a follower's, only the quorum that needs this follower waits for it. If it is the leader's, every
  write does, at any quorum: no client is answered before the leader itself holds the write.
cluster:
  followers: 3
  quorum: 2
  store: sqlite
  network: { delay: 5-20 }
steps:
  - name: quick-disks
    load: { writes: 50, keys: 20 }
  - slow-disk: { nodes: n4, by: 300ms }
  - name: follower
    sweep: { quorum: 1-3 }
    load: &load { writes: 10, concurrency: 1, keys: 5 }
  - mend-disk: n4
  - slow-disk: { nodes: leader, by: 300ms }
  - name: leader
    sweep: { quorum: 1-3 }
    load: *load
  - mend-disk: leader
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match]
  follower quorum=1: [min<300]
  follower quorum=2: [min<300]
  follower quorum=3: [min>=300]
  leader: [min>=300]
# The model knows delays of the network, and none of disks.
accept_inconclusive: true
