title: Why followers have gaps
cluster: followers=5 quorum=3 delay=0-400 rate=5 seed=1
steps:
  - say: >-
      The leader sends each write to every follower immediately, without waiting for the previous write. Now each message will take between 0 and 2 seconds, chosen at
      random.
    ask: The leader sends two writes, one after the other. In which order does a follower receive them?
    answers: [in the order in which they were written, sometimes the newer one first, always the newer one first]
    right: 2
    do: [network --delay 0-2000]
    pause_after: 4.1s
    look: >-
      Some messages overtake others. So a follower can have a newer write while an older one is still missing. That is a gap: an empty square
      between filled ones.
  - say: The clients will stop writing. Messages in transit still arrive.
    ask: What will happen to the gaps?
    answers: [they stay, they close within two seconds, they close with the next write]
    right: 2
    do: [dashboard --rate 0]
    pause_after: 2.5s
    look: >-
      After two seconds the last message has arrived, and all squares are filled: each follower has the same data as the leader. Gaps are not a fault. They are writes in transit.
  - say: The clients will write again. Each message will take exactly one second, to every follower.
    ask: What will be the state of the followers?
    answers: [behind and with gaps, behind but without gaps, in sync with the leader]
    right: 2
    do: [network --delay 1000, dashboard --rate 5]
    pause_after: 3.1s
    look: >-
      The messages keep their order. Each follower lacks exactly the writes of the last second, at the right end of its row. So slow messages do not cause gaps. Messages with different delays do.
