# yaml-language-server: $schema=scenario.schema.json
name: lab-3
why: >-
  Lab 3, threads in Flask, delays of 10 to 150 ms: 120 writes on 15 keys from 12 clients at every quorum, then 150 writes on 25 keys from 8.
  The lab's latency does not rise with the quorum (259.50, 298.94, 267.55, 249.21, 229.70 ms), because its executor waits for all workers
  whatever the quorum says. A quorum that is answered in time costs 33, 57, 80, 103 and 127 ms, and the picture of four shows it.
cluster:
  followers: 5
  quorum: 5
  store: memory
  network: { delay: 10-150 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 120, concurrency: 12, keys: 15 }
  - name: consistency
    load: { executor: shared-iterations, writes: 150, concurrency: 8, keys: 25 }
  - parity: { within: 10s }
expect:
  all: [failed==0, parity==match, abs(mean-model)<60+0.25*model]
  # Who waits for all of them at quorum 1 takes as long as at quorum 5.
  sweep quorum=1: [med<110]
# A busy laptop spends more on a request than a fifth of these delays; the report says so where it did.
accept_inconclusive: true
