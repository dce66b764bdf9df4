# yaml-language-server: $schema=scenario.schema.json
name: quorum-lost
description: >-
  Which quorums work while followers are down? With d of 5 followers down, a write succeeds if k is at most 5 - d. Otherwise it fails after a quarter of a second, because too
  few followers acked it. The scenario tests every k with all five followers, with one down, and with three down.
shows: >-
  With d of 5 followers down, writes succeed up to quorum 5 - d.
metrics: [failed]
cluster:
  followers: 5
  quorum: 1
  network: { delay: 10-60 }
steps:
  - sweep: { down: [0, 1, 3], quorum: 1-5 }
    load: { writes: 20, concurrency: 10, keys: 10 }
  - restart: n4,n5,n6
  - parity: { within: 20s }
expect:
  down=0: [failed==0]
  down=1 quorum=1: [failed==0]
  down=1 quorum=2: [failed==0]
  down=1 quorum=3: [failed==0]
  down=1 quorum=4: [failed==0]
  down=1 quorum=5: [ok==0, failed==n, failed_max<750]
  down=3 quorum=1: [failed==0]
  down=3 quorum=2: [failed==0]
  down=3 quorum=3: [ok==0, failed==n, failed_max<750]
  down=3 quorum=4: [ok==0, failed==n, failed_max<750]
  down=3 quorum=5: [ok==0, failed==n, failed_max<750]
accept_slow_machine: true
