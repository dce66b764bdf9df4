# yaml-language-server: $schema=scenario.schema.json
name: flaky-network
description: >-
  One record in five is lost. The leader sends it again 200 ms later, so no write is lost, and every replica catches up. Only the latency increases, and a low quorum
  limits the increase: one of five records nearly always arrives at once.
shows: >-
  Although messages are lost, no write fails, and every replica catches up. At quorum 1, half of the writes take less than 120 ms;
  at quorum 5, a quarter take more than 200 ms.
metrics: [median, p(75), failed, parity]
cluster:
  followers: 5
  quorum: 3
  store: memory
  network: { delay: 10-50, loss: 0.2 }
steps:
  - sweep: { quorum: 1-5 }
    load: { writes: 100, concurrency: 10, keys: 10 }
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match]
  quorum=1: [med<120]
  # All five records arrive at once in a third of the cases (0.8^5). Other writes wait for a retransmission.
  quorum=5: [p(75)>200]
accept_inconclusive: true
accept_slow_machine: true
