# yaml-language-server: $schema=scenario.schema.json
name: follower-crash
why: >-
  A follower dies under load and comes back: at quorum 3 of 5 nobody waits for it, no write fails, and afterwards it catches up with what it
  missed, without a new write to remind it.
cluster:
  followers: 5
  quorum: 3
  store: sqlite
  network: { delay: 20-100 }
steps:
  - name: crash
    load: { executor: constant-arrival-rate, rate: 50, duration: 6s, keys: 20 }
    during:
      - { at: 1500ms, kill: n6 }
      - { at: 3500ms, restart: n6 }
  - parity: { within: 15s }
  - kill: n5
  - name: away
    load: { writes: 60, concurrency: 10, keys: 20 }
  - restart: n5
  - wait: { until: lag_records==0, nodes: n5, within: 15s }
  - name: level-again
    parity: { within: 5s }
expect:
  crash: [failed==0, rate>40]
  away: [failed==0]
# Nothing here is about means.
accept_inconclusive: true
