# yaml-language-server: $schema=scenario.schema.json
name: lab-1
why: >-
  Lab 1, a FastAPI service in memory: 100 writes, 10 in flight, delays of 0 to 1000 ms in whole milliseconds. The lab's example reports 234 ms at write quorum 3.
  Five independent delays need 500 ms, so this value is impossible. The lab's service also lets a late old write overwrite a newer one. Therefore this scenario
  compares the replicas at every quorum.
cluster:
  followers: 5
  quorum: 1
  store: memory
  network: { delay: 0-1000 }
steps:
  - sweep: { quorum: 1-5 }
    load: { executor: shared-iterations, writes: 100, concurrency: 10, keys: 10 }
  - parity: { within: 20s }
expect:
  all: [failed==0, parity==match, abs(mean-model)<40+0.35*model]
  quorum=3: [med>0.6*model, p(95)<2.2*model+40]
