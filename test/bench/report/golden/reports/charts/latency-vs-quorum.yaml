alt: "Mean write latency against the write quorum. quorum 1: 84.7 ms ± 18.5 ms, model 66.7 ms; quorum 3: 217 ms ± 33.9 ms, model 200 ms."
title:
  text: From quorum 1 to quorum 3 latency rises by 133 ms
  subtitle:
    - 40 writes per quorum · 10 at a time · 5 followers · delay 0-400 ms · sqlite
    - "pale bars: 95 % interval of the mean · p95, p99: 95 and 99 % of writes were faster"
    - "model (dashed): the expected delay of the k-th fastest follower"
    - "delays (rings): what the random delays of this run cost, without any overhead"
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
        - 400
      nice: false
    axis:
      title: latency of a write, ms
      tickCount: 5
      labels: true
layer:
  - data:
      values:
        - x: 1
          ms: 66.2452
          high: 103.219
        - x: 3
          ms: 183.503
          high: 251.341
    mark:
      type: rule
      color: "#0072B2"
      strokeWidth: 22
      opacity: 0.28
    encoding:
      y2:
        field: high
  - data:
      values:
        - x: 1
          ms: 187.589
        - x: 3
          ms: 348.032
    mark:
      type: line
      color: "#666666"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          ms: 187.589
        - x: 3
          ms: 348.032
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#666666"
      size: 22
  - data:
      values:
        - x: 1
          ms: 171.852
        - x: 3
          ms: 323.766
    mark:
      type: line
      color: "#B0578A"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          ms: 171.852
        - x: 3
          ms: 323.766
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#B0578A"
      size: 22
  - data:
      values:
        - x: 1
          ms: 76.2238
        - x: 3
          ms: 209.401
    mark:
      type: line
      color: "#009E73"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          ms: 76.2238
        - x: 3
          ms: 209.401
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#009E73"
      size: 22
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
          ms: 82.6472
        - x: 3
          ms: 215.673
    mark:
      type: point
      opacity: 1
      color: "#D55E00"
      size: 150
      strokeWidth: 1.5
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
          text: "84.7"
          dx: -32
          dy: -19
    encoding:
      text:
        field: text
        type: nominal
    layer:
      - mark:
          type: text
          align: left
          baseline: top
          dx:
            expr: datum.dx
          dy:
            expr: datum.dy
          color: white
          fontWeight: bold
          stroke: white
          strokeWidth: 5
          strokeJoin: round
      - mark:
          type: text
          align: left
          baseline: top
          dx:
            expr: datum.dx
          dy:
            expr: datum.dy
          color: "#0072B2"
          fontWeight: bold
  - data:
      values:
        - x: 3
          ms: 348.032
    mark:
      type: text
      text: p99 348
      align: left
      baseline: middle
      dx: 12
      color: "#666666"
      fontWeight: normal
  - data:
      values:
        - x: 3
          ms: 323.766
    mark:
      type: text
      text: p95 324
      align: left
      baseline: middle
      dx: 12
      color: "#B0578A"
      fontWeight: normal
  - data:
      values:
        - x: 3
          ms: 201.249
    mark:
      type: text
      text: median 209
      align: left
      baseline: middle
      dx: 12
      color: "#009E73"
      fontWeight: normal
  - data:
      values:
        - x: 3
          ms: 238.749
    mark:
      type: text
      text: mean 217
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 3
          ms: 219.999
    mark:
      type: text
      text: delays 216
      align: left
      baseline: middle
      dx: 12
      color: "#D55E00"
      fontWeight: normal
  - data:
      values:
        - x: 3
          ms: 182.499
    mark:
      type: text
      text: model 200
      align: left
      baseline: middle
      dx: 12
      color: "#D55E00"
      fontWeight: normal
  - data:
      values: []
    mark:
      type: text
      color: "#CC3311"
      baseline: bottom
      dy: -5
      fontWeight: bold
    encoding:
      text:
        field: text
        type: nominal
