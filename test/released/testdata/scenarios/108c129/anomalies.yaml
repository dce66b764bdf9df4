# yaml-language-server: $schema=scenario.schema.json
name: anomalies
why: >-
  What does a client see that reads at a follower which lags behind? The scenario shows the three anomalies of asynchronous replication: a missing write of the
  client itself (read your writes), a value that is older than the one before (monotonic reads), and a reply without its question (consistent prefix reads).
shows: >-
  A client that reads at a slow follower misses its own write, reads an older value after a newer one, and sees a reply without its question.
cluster:
  followers: 3
  quorum: 1
  store: memory
  network: { delay: "5,n4=1500" }
steps:
  - name: first-version
    put: { key: status, value: draft, quorum: 3 }
  - name: second-version
    put: { key: status, value: published }
  - name: read-your-writes
    get: { key: status, node: n4, read: local, expect: { value: draft } }
  - name: fast-follower
    get: { key: status, node: n2, read: local, within: 500ms, expect: { value: published } }
  - name: monotonic-reads
    get: { key: status, node: n4, read: local, expect: { value: draft } }
  - put: { key: question, value: Which quorum do you use? }
  # The reply overtakes the question, which is still delayed.
  - network: { delay: "5" }
  - put: { key: reply, value: Two of five. }
  - name: reply-arrived
    get: { key: reply, node: n4, read: local, within: 1s, expect: { value: Two of five. } }
  - name: consistent-prefix
    get: { key: question, node: n4, read: local, expect: { error: key_not_found } }
  # Eventually all replicas have the same data.
  - parity: { within: 10s }
