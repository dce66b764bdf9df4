alt: "longest time without a successful write, ms by write quorum. calm: 36.8 ms at 1, 102 ms at 3; crash: 900 ms at 1, more than 2.70 s at 3."
title:
  text: How long no write succeeded
  subtitle:
    - "△ longer: the load ended first"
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
        - 3000
      nice: false
    axis:
      title: "longest time without a successful write, ms (△ longer: the load ended first)"
      tickCount: 5
      labels: true
layer:
  - data:
      values:
        - x: 1
          ms: 36.7519
        - x: 3
          ms: 102.36
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          ms: 36.7519
        - x: 3
          ms: 102.36
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 1
          ms: 900
        - x: 3
          ms: 2700
          isOpen: true
    mark:
      type: line
      color: "#E69F00"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          ms: 900
        - x: 3
          ms: 2700
          isOpen: true
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#E69F00"
      size: 64
  - data:
      values:
        - x: 3
          ms: 2700
          isOpen: true
    mark:
      type: point
      shape: triangle-up
      fill: white
      stroke: "#E69F00"
      strokeWidth: 2.5
      opacity: 1
      size: 150
  - data:
      values:
        - x: 3
          ms: 102.36
    mark:
      type: text
      text: calm 102 ms
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 3
          ms: 2700
    mark:
      type: text
      text: crash >2.70 s
      align: left
      baseline: middle
      dx: 12
      color: "#E69F00"
      fontWeight: bold
