# yaml-language-server: $schema=scenario.schema.json
name: slow-disk
description: >-
  A disk takes 300 ms longer for every write. If it belongs to a follower, only the quorum that needs this follower waits for it. If it belongs to the leader, every
  write waits for it, at any quorum: the leader acknowledges a write only after it has stored it.
shows: A slow disk of a follower delays only the quorum that needs this follower, and a slow disk of the leader delays every quorum.
metrics: [mean, min]
cluster:
  followers: 3
  quorum: 2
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
  follower quorum=1: [p(90)<300]
  follower quorum=2: [p(90)<300]
  follower quorum=3: [min>=300]
  leader: [min>=300]
# The model contains the delays of the network, but not those of disks.
accept_inconclusive: true
accept_slow_machine: true
