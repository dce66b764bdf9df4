# yaml-language-server: $schema=scenario.schema.json
name: frozen-leader
why: >-
  What happens if the leader is paused, for example by a long garbage collection, and continues later? The others elect a new leader after one second. The old one
  does not know that. Its first write must not replace the data of the new leader.
shows: A leader that was paused for longer than the failover timeout is replaced, and acknowledges no write when it continues.
cluster:
  followers: 3
  quorum: 2
  store: sqlite
  failover: 1s
  network: { delay: 5 }
steps:
  - put: { key: balance, value: 100 }
  - pause: n1
  - wait: 4s
  - name: new-leader
    put: { key: balance, value: 50 }
  - resume: n1
  # `deposed` if the write arrives before n1 has learnt of the new leader, and `not_leader` afterwards.
  - name: old-leader
    put: { key: balance, value: 0, node: n1, expect: { error: [not_leader, deposed] } }
  - get: { key: balance, expect: { value: 50 } }
  - parity: { within: 10s }
