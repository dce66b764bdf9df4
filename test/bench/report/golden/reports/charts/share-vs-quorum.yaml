alt: "Stale reads 0 ms after the acknowledgement, by write quorum. at-1: 79 % at quorum 1; at-3: 38 % at quorum 3."
title:
  text: Stale reads 0 ms after the acknowledgement, by write quorum
  subtitle:
    - 5 followers, delay 0-400 ms
    - "rings: the model, from the delays that were drawn for these very writes"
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
        - 1
      nice: false
    axis:
      title: reads that missed the write
      format: ~%
      tickCount: 5
layer:
  - data:
      values: []
    mark:
      type: rule
      color: "#0072B2"
      strokeWidth: 10
      opacity: 0.28
    encoding:
      y2:
        field: high
  - data:
      values:
        - x: 1
          y: 0.791667
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 0.791667
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 3
          y: 0.383333
    mark:
      type: line
      color: "#E69F00"
      strokeWidth: 2.5
  - data:
      values:
        - x: 3
          y: 0.383333
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#E69F00"
      size: 64
  - data:
      values:
        - x: 1
          y: 0.791667
        - x: 3
          y: 0.383333
    mark:
      type: point
      opacity: 1
      color: "#D55E00"
      size: 150
      strokeWidth: 1.5
  - data:
      values:
        - x: 1
          y: 0.831667
    mark:
      type: text
      text: at-1
      align: left
      baseline: middle
      dx: 8
      color: white
      fontWeight: bold
      stroke: white
      strokeWidth: 5
      strokeJoin: round
  - data:
      values:
        - x: 1
          y: 0.831667
    mark:
      type: text
      text: at-1
      align: left
      baseline: middle
      dx: 8
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 3
          y: 0.423333
    mark:
      type: text
      text: at-3
      align: left
      baseline: middle
      dx: 8
      color: white
      fontWeight: bold
      stroke: white
      strokeWidth: 5
      strokeJoin: round
  - data:
      values:
        - x: 3
          y: 0.423333
    mark:
      type: text
      text: at-3
      align: left
      baseline: middle
      dx: 8
      color: "#E69F00"
      fontWeight: bold
