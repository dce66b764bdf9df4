# yaml-language-server: $schema=scenario.schema.json
name: failover
description: >-
  The leader crashes under load; a follower takes over. Automatic failover promotes no node if an acknowledged write could be lost. The quorum limits how many more nodes may
  fail: with a low quorum a failover needs responses from more followers, and with a high quorum every write does.
shows: >-
  A failover loses no acknowledged write. Without the leader, writes resume after an outage at quorums 1 to 4; without the leader and a
  follower, only at quorums 2 and 3. At the other quorums, the outage lasts until the nodes restart.
metrics: [gap, lost]
cluster:
  followers: 5
  quorum: 1
  failover: 1s
  network: { delay: 5-20 }
steps:
  - name: leader
    sweep: { quorum: 1-5 }
    load: &load { rate: 100, duration: 7s, keys: 100000 }
    during:
      - { at: 500ms, kill: n1 }
      - { at: 4500ms, restart: n1 }
  # The last row of a sweep is not undone, so another node is the leader now.
  - promote: n1
  - name: and-follower
    sweep: { quorum: 1-5 }
    load: *load
    during:
      - { at: 500ms, kill: [n1, n2] }
      - { at: 4500ms, restart: [n1, n2] }
expect:
  all: [lost==0]
  # Checks whether writes succeed before the old leader restarts.
  leader quorum=1: [gap<4000]
  leader quorum=2: [gap<4000]
  leader quorum=3: [gap<4000]
  leader quorum=4: [gap<4000]
  leader quorum=5: [gap>4000]
  and-follower quorum=1: [gap>4000]
  and-follower quorum=2: [gap<4000]
  and-follower quorum=3: [gap<4000]
  and-follower quorum=4: [gap>4000]
  and-follower quorum=5: [gap>4000]
accept_slow_machine: true
