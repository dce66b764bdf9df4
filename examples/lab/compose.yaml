x-follower: &follower
  build: .
  expose: [8080]
  environment:
    ROLE: follower

services:
  leader:
    build: .
    ports: ["127.0.0.1:8080:8080"]
    environment:
      ROLE: leader
      FOLLOWERS: http://f1:8080,http://f2:8080,http://f3:8080,http://f4:8080,http://f5:8080
      WRITE_QUORUM: 3
      MIN_DELAY_MS: 0
      MAX_DELAY_MS: 1000
  f1: *follower
  f2: *follower
  f3: *follower
  f4: *follower
  f5: *follower
