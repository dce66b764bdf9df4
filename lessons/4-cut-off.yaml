title: A partitioned leader
cluster: followers=5 quorum=2 delay=0-200 failover=2000 rate=5 seed=1
steps:
  - say: >-
      A network fault will separate the leader n1 from all other nodes. Clients still reach n1. n1 cannot detect whether the other nodes have failed or only the network has. Two
      followers must store each write.
    ask: Which response will a client get if it writes to n1?
    answers: [an acknowledgement, 'an error, because no follower has the write', the name of the new leader]
    right: 2
    do: [partition leader]
    pause_after: 3.3s
    look: >-
      n1 stores the write, but no follower confirms it, so the client gets an error (!). After 2 to 4 seconds the failover begins, and another node becomes leader. Until the network works again, two nodes
      act as leader, but only one of them can acknowledge writes.
  - say: The network works again. n1 still has the writes that it stored during the partition, but did not acknowledge.
    ask: What will happen to these writes?
    answers: [n1 rolls them back, n1 sends them to the others, n1 becomes leader again]
    right: 1
    do: [heal n1]
    pause_after: 600ms
    look: >-
      n1 detects the newer leader, follows it, and rolls back the writes that no other node has: its squares below each ! are empty now. No acknowledged write is lost, because these writes were never acknowledged.
  - say: To make writes faster, an administrator will set quorum 0, so that a write waits for no follower. Then the leader will be partitioned again.
    ask: Which response will clients of this leader get?
    answers: [an acknowledgement, an error, none]
    right: 1
    do: [quorum 0, partition leader]
    pause_after: 2s
    look: >-
      The leader acknowledges every write within a millisecond or two, but no other node receives it. There is no automatic failover with quorum 0, because acknowledged
      writes could be lost.
  - say: An administrator sees that the leader is partitioned, and will force the promotion of n1.
    ask: What will happen to the writes that were acknowledged during the partition?
    answers: [they are lost, n1 has them, they are replicated later]
    right: 1
    do: [promote n1 --force]
    pause_after: 600ms
    look: >-
      Only the old leader had them. With a quorum of at least 1, a leader that reaches no follower acknowledges no write, so none of these can be lost. But clients that read from it may get old
      values.
