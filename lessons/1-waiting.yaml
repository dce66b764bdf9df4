# docs/teaching.md describes the format, and has a 45-minute lesson plan.
title: What a write waits for
cluster: followers=5 quorum=3 delay=0-1000 rate=5 seed=1
steps:
  - say: >-
      Clients write to the leader, n1. It sends each write to five followers. Each message takes between 0 and 1000 ms, chosen at random. The client gets its
      acknowledgement when three followers have stored the write.
    ask: Next, four of the five followers will have to store each write. How long will a write take?
    answers: [as long as before, about a third longer, the full second]
    right: 2
    do: [quorum 4]
    pause_after: 4.7s
    look: >-
      A write waits for the fourth fastest of five messages, not for the slowest one. So a ✓ can stand above an empty square. The list of quorums compares their latencies.
  - say: n6 will move to another continent. Each message to it will take 2 seconds.
    ask: The quorum is still 4. How long will a write take?
    answers: [2 seconds, a little longer than before, as long as before]
    right: 2
    do: [network --delay 2000 --node n6]
    pause_after: 7s
    look: >-
      No write waits for n6, because the other four followers are enough. But all four of them are needed now, including the slowest, so a write takes a little longer.
  - say: To be safe, an administrator will require all five followers.
    ask: How long will a write take with quorum 5?
    answers: [2 seconds, a fifth longer than with quorum 4, as long as with quorum 4]
    right: 1
    do: [quorum 5]
    pause_after: 4s
    look: Each write waits for the slowest follower, however fast the others are.
  - say: Next, n6 will crash. The leader and the other four followers keep running.
    ask: What will happen to the writes?
    answers: [they become fast again, they fail, they continue as before]
    right: 2
    do: [kill n6]
    pause_after: 2s
    look: >-
      Five followers must store a write, but only four are running. So every write fails. The highest quorum has the lowest availability: it keeps six copies of a write, but no follower
      may be down. With quorum 4, writes would succeed again.
