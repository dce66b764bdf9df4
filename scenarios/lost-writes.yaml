# yaml-language-server: $schema=scenario.schema.json
name: lost-writes
description: >-
  How many acknowledged writes does a crash lose? The leader and its nearest follower n2 crash together, and the other followers are a second away.
  At quorum 1, the writes of the last second are only on the two nodes that crash. At quorum 3, two other followers have them, too.
cluster:
  followers: 5
  delay: 1000,n2=10
steps:
  - sweep: { quorum: [1, 3] }
    # With many keys, a later write seldom hides a lost one.
    load: { rate: 20, duration: 6s, keys: 100000 }
    during:
      - { at: 2s, kill: [n1, n2] }
      # Without force, kvctl refuses this promotion at quorum 1.
      - { at: 2500ms, promote: { node: n3, force: true } }
expect:
  quorum=1: [lost>0]
  quorum=3: [lost==0, failed>0]
