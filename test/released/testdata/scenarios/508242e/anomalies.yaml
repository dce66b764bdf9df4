# yaml-language-server: $schema=scenario.schema.json
name: anomalies
description: >-
  What do clients see at a follower that lags behind? The scenario shows the three anomalies of asynchronous replication: a missing write of the
  client itself (read your writes), a value that is older than the one before (monotonic reads), and a reply without its question (consistent prefix reads).
shows: >-
  A client that reads at a slow follower misses its own write, reads an older value after a newer one, and sees a reply without its question.
cluster:
  followers: 3
  quorum: 1
  store: memory
  network: { delay: 5 }
steps:
  - name: first-version
    put: { key: status, value: draft, quorum: 3 }
  # n4 lags behind until the partition ends.
  - partition: n4
  - name: second-version
    put: { key: status, value: published }
  - name: read-your-writes
    get: { key: status, node: n4, read: local, expect: { value: draft } }
  - name: fast-follower
    get: { key: status, node: n2, read: local, within: 10s, expect: { value: published } }
  - name: monotonic-reads
    get: { key: status, node: n4, read: local, expect: { value: draft } }
  # After the partition, all replicas have the same data again.
  - heal: all
  - parity: { within: 10s }
  # The question is delayed by an hour, so the reply overtakes it. It does not reach n4 before the run ends.
  - network: { delay: 3600000, nodes: n4 }
  - put: { key: question, value: Which quorum do you use? }
  - network: { delay: 5 }
  - put: { key: reply, value: Two of five. }
  - name: reply-arrived
    get: { key: reply, node: n4, read: local, within: 10s, expect: { value: Two of five. } }
  - name: consistent-prefix
    get: { key: question, node: n4, read: local, expect: { error: key_not_found } }
