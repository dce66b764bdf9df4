title: Which node can be promoted
cluster: followers=5 quorum=1 delay=0-1000 rate=5 seed=1
steps:
  - say: >-
      A write is acknowledged when one of the five followers has stored it. This can be a different follower each time, so followers lack different writes. Next, the leader
      will fail.
    ask: Can another node be promoted without losing acknowledged writes?
    answers: ['yes, any of the five', 'yes, but only the one with the newest write', 'no']
    right: 1
    do: [kill leader]
    pause_after: 1.1s
    look: >-
      A new leader first asks the other followers for the writes that it lacks. All five respond, and each
      acknowledged write is on at least one of them.
  - say: Before another node is promoted, n6 will fail, too. Four followers will be left.
    ask: Can one of them be promoted with a guarantee that no acknowledged write is lost?
    answers: ['yes, four of six nodes are a majority', 'no, a write may have been on n6 alone']
    right: 2
    do: [kill n6]
    pause_after: 1s
    look: >-
      Perhaps no write is missing, but the remaining nodes cannot prove it. So kvctl refuses the promotion unless you force it.
  - say: The old leader will restart, and n6, too.
    ask: Which node will be the leader?
    answers: ['n1, which has every write that it acknowledged', none, n6]
    right: 1
    do: [restart n1, restart n6]
    pause_after: 2s
    look: The old leader has all acknowledged writes, however many followers are down.
  - say: In future, four of the five followers must be enough for a safe promotion.
    ask: Which is the lowest write quorum that allows this?
    answers: [1, 2, 4]
    right: 2
    do: [quorum 2]
    pause_after: 3s
    look: If two followers have each write, one of them may fail, and the other one still has it.
  - say: The same accident will happen again. The leader and n6 will fail together.
    ask: Can one of the remaining four followers be promoted then?
    answers: ['yes', 'no']
    right: 1
    do: [kill leader, kill n6]
    pause_after: 1s
    look: >-
      With N followers and quorum k, a safe promotion needs N − k + 1 followers: here 5 − 2 + 1 = 4. Then each acknowledged write is on at least one of them. It also needs a
      majority of all nodes, here 4 of 6, so that two nodes cannot become leader at the same time. So a higher quorum keeps more copies of a write, but does not allow a
      failover after three failures.
