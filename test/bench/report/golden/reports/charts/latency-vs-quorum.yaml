alt: "Mean write latency against the write quorum. quorum 1: 84.7 ms ± 18.5 ms, model 66.7 ms; quorum 3: 217 ms ± 33.9 ms, model 200 ms."
title:
  text: The mean latency rises from 84.7 ms at quorum 1 to 217 ms at quorum 3
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite ·
    - "* or a square: too few requests for this percentile, so it is the slowest one"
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
      labelExpr: '["1","3"][indexof([1,3], datum.value)]'
      labelLimit: 0
      labelOverlap: false
      labelFlush: false
      labelAngle: 0
      title: "write quorum k: followers that must hold a write before it is acknowledged"
  y:
    field: y
    type: quantitative
    scale:
      domain:
        - 0
        - 400
      nice: false
    axis:
      title: "latency of a write, ms (bars: 95 % interval of the mean)"
      tickCount: 5
      labels: true
layer:
  - data:
      values:
        - x: 1
          y: 187.589
          mark: "*"
        - x: 3
          y: 348.032
          mark: "*"
    mark:
      type: line
      color: "#666666"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          y: 171.852
        - x: 3
          y: 323.766
    mark:
      type: line
      color: "#B0578A"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          y: 76.2238
        - x: 3
          y: 209.401
    mark:
      type: line
      color: "#009E73"
      strokeWidth: 1.25
  - data:
      values:
        - x: 1
          y: 66.6667
        - x: 3
          y: 200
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
          y: 84.7323
        - x: 3
          y: 217.422
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 84.7323
        - x: 3
          y: 217.422
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 1
          y: 66.2452
          high: 103.219
        - x: 3
          y: 183.503
          high: 251.341
    mark:
      type: rule
      color: "#0072B2"
    encoding:
      y2:
        field: high
  - data:
      values:
        - x: 1
          y: 66.2452
        - x: 1
          y: 103.219
        - x: 3
          y: 183.503
        - x: 3
          y: 251.341
    mark:
      type: point
      shape: stroke
      color: "#0072B2"
      opacity: 1
      size: 80
      strokeWidth: 1
  - data:
      values:
        - x: 1
          y: 187.589
          mark: "*"
          color: "#666666"
        - x: 3
          y: 348.032
          mark: "*"
          color: "#666666"
    mark:
      type: square
      opacity: 1
      size: 36
    encoding:
      color:
        field: color
        type: nominal
        scale: null
  - data:
      values:
        - x: 1
          y: 84.7323
          text: "84.7"
          dx: -35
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
          y: 348.032
    mark:
      type: text
      text: p99 348*
      align: left
      baseline: middle
      dx: 12
      color: "#666666"
      fontWeight: normal
  - data:
      values:
        - x: 3
          y: 323.766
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
          y: 208.941
    mark:
      type: text
      text: median 209
      align: left
      baseline: middle
      dx: 12
      color: "#008560"
      fontWeight: normal
  - data:
      values:
        - x: 3
          y: 190.191
    mark:
      type: text
      text: model 200
      align: left
      baseline: middle
      dx: 12
      color: "#C15500"
      fontWeight: normal
  - data:
      values:
        - x: 3
          y: 227.691
    mark:
      type: text
      text: mean 217
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
