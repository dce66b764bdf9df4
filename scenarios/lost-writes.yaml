# yaml-language-server: $schema=scenario.schema.json
name: lost-writes
description: >-
  How many acknowledged writes does a crash lose? The leader and its nearest follower n2 crash together, and the other followers are two seconds
  away. At quorums 0 and 1, the last writes are only on the two nodes that crash. At quorum 2, another follower has them, too.
metrics: [lost, mean]
cluster:
  followers: 4
  delay: 2000,n2=50
steps:
  - sweep: { quorum: 0-2 }
    # With many keys, a later write seldom hides a lost one.
    load: { writes: 20, keys: 100000 }
    after:
      - kill: [n1, n2]
      # Without force, kvctl refuses this promotion at quorums 0 and 1.
      - promote: { node: n3, force: true }
expect:
  all: [failed==0]
  quorum=0: [lost>0]
  quorum=1: [lost>0]
  quorum=2: [lost==0]
