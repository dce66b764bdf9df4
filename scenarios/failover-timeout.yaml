# yaml-language-server: $schema=scenario.schema.json
name: failover-timeout
description: >-
  How does the timeout of a failover change the outage? The leader crashes under load, and no write succeeds until the other nodes have elected a new one. A short timeout makes this outage
  short, but on a busy machine it also replaces a leader that only pauses for a moment.
metrics: [gap, failed, lost]
cluster:
  followers: 3
  quorum: 2
  network: { delay: 5-20 }
steps:
  - sweep: { failover: [500ms, 1s, 2s, 4s] }
    # An election begins after one to two timeouts, and the load must last until it is over.
    load: { rate: 50, duration: 11s, keys: 1000 }
    during:
      - { at: 1s, kill: leader }
expect:
  all: [lost==0, gap<9000]
  failover=500ms: [gap<3000]
  failover=4s: [gap>4000]
accept_slow_machine: true
