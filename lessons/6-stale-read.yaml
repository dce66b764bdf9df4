title: A stale read
cluster: followers=5 quorum=1 delay=200,n3=500,n4=800,n5=1100,n6=2500 rate=1 seed=1
steps:
  - say: >-
      Followers can respond to reads, too. A write reaches n2 after 200 ms, then n3, n4 and n5, and n6 after 2.5 seconds. The quorum is 1. The other clients will stop, and
      you will write a new value to a key.
    ask: When you are told “stored”, you will read the key at n6. What will you get?
    answers: [the new value, the old value, an error]
    right: 2
    do: [dashboard --rate 0, put, get --node n6]
    look: >-
      Your write is the last column. It has a ✓, but the square of n6 is empty. A follower responds from its own store, so n6 returns the old value. A read that misses an
      acknowledged write is called stale.
  - say: At the same moment, you will read the key again. This time your request will go to n2.
    ask: What will n2 return?
    answers: [the new value, the old value]
    right: 1
    do: [get --node n2]
    look: >-
      n2 is the follower that your write waited for, so it has the same value as the leader. The result of a read depends on the follower that you ask.
  - say: An administrator will set quorum 3, so that a majority of the nodes has each acknowledged write. Then you will write another key, and be told “stored”.
    ask: Can a read at a follower still be stale?
    answers: ['yes', 'no, a majority has the write']
    right: 1
    do: [quorum 3, put, get --node n6]
    look: >-
      The write waited for n2, n3 and n4, but you asked n6, which returns the old value. A majority does not help a read that asks only one node.
  - say: You want to read your own write at any of the five followers, as soon as you are told “stored”.
    ask: Which is the lowest quorum that guarantees this?
    answers: [quorum 4, quorum 5, no quorum does]
    right: 2
    do: [quorum 5, put, get --node n6]
    look: >-
      The ✓ now waits for all five followers, so even n6 returns the new value. Quorum 4 would leave out n6. The price: a write takes 2.5 seconds, and no follower may be down.
      Reading at the leader avoids this price.
