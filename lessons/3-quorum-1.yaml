title: What a quorum of 1 loses
cluster: followers=5 quorum=1 delay=2000,n2=5 rate=5 seed=1
steps:
  - say: >-
      The follower n2 is close to the leader n1: a message takes 5 ms. The other four are far away, and a message takes 2 seconds. With quorum 1, a write is acknowledged as
      soon as one follower has stored it.
    ask: A client gets its acknowledgement. Which nodes have the write at this moment?
    answers: [all six, most of them, only n1 and n2]
    right: 3
    do: [put]
    pause_after: 100ms
    look: >-
      The write was acknowledged after a few ms, when n2 had stored it. It reaches the other four followers 2 seconds later. They always lack about 10 writes.
  - say: n1 and n2 are in the same room, which will lose power.
    ask: Which nodes will have the acknowledged writes of the last 2 seconds?
    answers: ['the other four, too', only the two failed nodes, none]
    right: 2
    do: [kill leader, kill n2]
    pause_after: 1s
    look: >-
      Look at the columns on the right: below each ✓, only n1 and n2 have the write. The messages to the other nodes waited at the leader, so they failed with it.
  - say: Without a leader, every write fails. An administrator will force the promotion of n3.
    ask: Clients read the keys that they wrote last. What will they get?
    answers: [their last write, an older value, an error]
    right: 2
    do: [promote n3 --force]
    pause_after: 600ms
    look: >-
      The cluster works again, but about 10 acknowledged writes are lost: the ✓ above them became ✗. This is the risk of quorum 1: if only one follower has a write, it is lost when the leader and
      this follower fail together. Click “Same failures, but wait for 2” to compare.
  - say: The power is back. n1 and n2 will restart, and the lost writes are still on their disks.
    ask: Will the cluster get these writes back?
    answers: ['yes, n1 sends them to the others', 'no, n1 and n2 roll them back']
    right: 2
    do: [restart n1, restart n2]
    pause_after: 800ms
    look: >-
      The other nodes have continued without these writes. n1 and n2 roll them back to be in sync with the new leader, n3: their squares below each ✗ are empty now. The writes were lost when n3 was promoted by force.
  - say: n3 is the leader now. A simulated delay belongs to the receiving node, so n3 also reaches n2 in 5 ms, and each other follower in 2 seconds. Next, two followers will have to store a write before it is acknowledged.
    ask: How much latency will that add here?
    answers: [none, 5 ms, about 2 seconds]
    right: 3
    do: [quorum 2]
    pause_after: 4s
    look: The second follower is always one of those that are 2 seconds away. This is the cost. What is the benefit?
  - say: In another power failure, n2 and the leader (n3) will fail together.
    ask: Which acknowledged writes will be lost?
    answers: [those of the last 2 seconds, none, half of them]
    right: 2
    do: [kill leader, kill n2]
    pause_after: 1s
    look: >-
      Each acknowledged write (✓) has at least three copies, so one is on a node that is still running. Any of these nodes can be promoted without force. A red ! is no loss: this write
      had only two copies, so it was never acknowledged, and its client got an error.
