# yaml-language-server: $schema=scenario.schema.json
name: quick
why: >-
  A short demonstration: three quorums, a follower that crashes under load and catches up, and a comparison
  of the replicas at the end.
cluster:
  followers: 3
  store: memory
  network: { delay: 50-200 }
steps:
  - sweep: { quorum: 1-3 }
    load: { writes: 40, keys: 5 }
  - quorum: 2
  - name: crash
    load: { executor: constant-arrival-rate, rate: 50, duration: 800ms, keys: 5 }
    during:
      - { at: 200ms, kill: n4 }
  - restart: n4
  - parity: { within: 10s }
expect:
  all: [failed==0]
  sweep: [parity==match]
  crash: [unacked>0]
# On a very busy machine some values are unreliable. The report marks them, but the scenario does not fail.
accept_inconclusive: true
