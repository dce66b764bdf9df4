alt: "Mean latency of a write by write quorum. calm: 84.7 ms at 1, 217 ms at 3; crash: 84.7 ms at 1, 217 ms at 3."
title:
  text: Mean latency of a write by write quorum
  subtitle:
    - 40 writes, 10 at a time, on 10 keys, 5 followers, delay 0-400 ms, sqlite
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
          y: 84.7323
          isOpen: false
          mark: ""
        - x: 3
          y: 217.422
          isOpen: false
          mark: ""
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 84.7323
          isOpen: false
          mark: ""
        - x: 3
          y: 217.422
          isOpen: false
          mark: ""
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 1
          y: 84.7323
          isOpen: false
          mark: ""
        - x: 3
          y: 217.422
          isOpen: false
          mark: ""
    mark:
      type: line
      color: "#E69F00"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 84.7323
          isOpen: false
          mark: ""
        - x: 3
          y: 217.422
          isOpen: false
          mark: ""
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#E69F00"
      size: 64
  - data:
      values:
        - x: 3
          y: 211.563
    mark:
      type: text
      text: "calm: 217 ms"
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 3
          y: 223.281
    mark:
      type: text
      text: "crash: 217 ms"
      align: left
      baseline: middle
      dx: 12
      color: "#E69F00"
      fontWeight: bold
