# yaml-language-server: $schema=scenario.schema.json
name: split-brain
why: >-
  Can two leaders accept writes at the same time? A partition separates the leader and one follower from the other three nodes, which get a new leader. The old leader
  still leads on its side. With quorum 2 it reaches too few followers. With quorum 0 it acknowledges a write that is lost when the partition ends.
shows: >-
  During a partition two nodes lead, but only the new leader can acknowledge a write at quorum 2; a write with quorum 0 at the old leader is lost.
cluster:
  followers: 4
  quorum: 2
  store: sqlite
  network: { delay: 5 }
steps:
  - put: { key: owner, value: none }
  - partition: ["n1,n2", "n3,n4,n5"]
  # This write comes first, because after two seconds without a majority a leader refuses quorums below the cluster's.
  - name: old-leader-quorum-0
    put: { key: unsafe, value: 1, node: n1, quorum: 0 }
  - promote: n3
  - name: old-leader
    put: { key: owner, value: old leader, node: n1, expect: { error: quorum_not_met } }
  - name: new-leader
    put: { key: owner, value: new leader, node: n3 }
  - heal: all
  - parity: { within: 10s }
  - name: old-leader-follows
    get: { key: owner, node: n1, read: local, within: 3s, expect: { value: new leader } }
  - name: lost-write
    get: { key: unsafe, expect: { error: key_not_found } }
