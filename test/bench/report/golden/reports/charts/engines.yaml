alt: "Mean write latency against the write quorum. kvctl: 84.7 ms and 217 ms; Redis: 84.7 ms and 217 ms."
title:
  text: A write with quorum 3 takes 217 ms on kvctl and 217 ms on Redis
  subtitle:
    - 40 writes per quorum · 10 at a time · 5 followers · delay 0-400 ms · kvctl and Redis
width: 600
height: 320
encoding:
  x:
    field: x
    type: quantitative
    scale:
      domain:
        - 0.7
        - 3.3
      nice: false
      zero: false
    axis:
      values:
        - 1
        - 3
      format: d
      title: "write quorum k: followers that must hold a write before it is acknowledged"
  y:
    field: ms
    type: quantitative
    scale:
      domain:
        - 0
        - 250
      nice: false
    axis:
      title: mean latency of a write, ms
      tickCount: 5
      labels: true
layer:
  - data:
      values:
        - x: 1
          ms: 66.6667
        - x: 3
          ms: 200
    mark:
      type: line
      color: "#D55E00"
      strokeWidth: 1.75
      strokeDash:
        - 5
        - 4
  - data:
      values:
        - x: 1
          ms: 84.7323
        - x: 3
          ms: 217.422
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          ms: 84.7323
        - x: 3
          ms: 217.422
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 1
          ms: 84.7323
        - x: 3
          ms: 217.422
    mark:
      type: line
      color: "#E69F00"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          ms: 84.7323
        - x: 3
          ms: 217.422
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#E69F00"
      size: 64
  - data:
      values:
        - x: 3
          ms: 199.896
    mark:
      type: text
      text: delays alone 200
      align: left
      baseline: middle
      dx: 12
      color: "#D55E00"
      fontWeight: normal
  - data:
      values:
        - x: 3
          ms: 211.615
    mark:
      type: text
      text: kvctl 217
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 3
          ms: 223.333
    mark:
      type: text
      text: Redis 217
      align: left
      baseline: middle
      dx: 12
      color: "#E69F00"
      fontWeight: bold
