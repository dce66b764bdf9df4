# yaml-language-server: $schema=scenario.schema.json
name: follower-crash
description: >-
  A follower crashes under load and restarts. At quorum 3 of 5, no write waits for it and no write fails. Afterwards it gets the writes that it
  missed, even if there is no new write.
shows: >-
  At quorum 3, no write fails while one of five followers is down, and the follower catches up after its restart.
metrics: [failed, mean, lag_max]
cluster:
  followers: 5
  quorum: 3
  network: { delay: 20-100 }
steps:
  - name: crash
    load: { rate: 50, duration: 6s, keys: 20 }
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
  # Writes that n6 missed reach it only after its restart.
  crash: [failed==0, rate>40, replication_p95>500]
  # n5 is down and acknowledges none.
  away: [failed==0, unacked==n]
accept_slow_machine: true
