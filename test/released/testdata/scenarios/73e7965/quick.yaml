# yaml-language-server: $schema=scenario.schema.json
name: quick
why: >-
  A look at everything in a few seconds: three quorums on short delays, a follower that crashes under load and catches up, and a comparison
  of the replicas at the end.
cluster:
  followers: 3
  store: memory
  network: { delay: 10-40 }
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
# The delays are short on a slow machine: the figures are then its own, and that is said, but no reason to fail.
accept_inconclusive: true
