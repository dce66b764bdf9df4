alt: "Acknowledged writes lost against the latency of a write, a point per quorum. quorum 0: 2.95 ms, 100 % lost unsafely (expected 100 %),
  the safe promotion was refused; quorum 1: 86.3 ms, 80 % lost unsafely (expected 80 %), 0 of 20 lost safely; quorum 5: 420 ms, 0 % lost
  unsafely (expected 0 %), 0 of 20 lost safely."
title:
  text: An unsafe promotion lost 100 % of the writes at quorum 0, 0 % at quorum 5
  subtitle:
    - the leader dies at the ack · 20 trials per quorum and kind of promotion · 5 followers ·
    - delay 0-500 ms · sqlite
    - "shaded: 95 % interval (Wilson) · expected: (N − k)/N of the writes, at the latency of the model"
width: 600
height: 320
encoding:
  x:
    field: x
    type: quantitative
    scale:
      domain:
        - 0
        - 500
      nice: false
    axis:
      values:
        - 0
        - 100
        - 200
        - 300
        - 400
        - 500
      title: latency of a write, ms
      labelPadding: 12
  y:
    field: y
    type: quantitative
    scale:
      domain:
        - 0
        - 1
      nice: false
    axis:
      title: acknowledged writes that were lost
      format: ~%
      tickCount: 5
layer:
  - data:
      values:
        - x: 2.95
          y: 0.838875
          high: 1
        - x: 86.2833
          y: 0.583983
          high: 0.919342
        - x: 419.617
          y: 0
          high: 0.161125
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
        - x: 86.2833
          y: 0
        - x: 419.617
          y: 0
    mark:
      type: line
      color: "#009E73"
      strokeWidth: 1.25
  - data:
      values:
        - x: 86.2833
          y: 0
        - x: 419.617
          y: 0
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#009E73"
      size: 22
  - data:
      values:
        - x: 0
          y: 1
        - x: 83.3333
          y: 0.8
        - x: 416.667
          y: 0
    mark:
      type: line
      color: "#D55E00"
      strokeWidth: 1.75
      strokeDash:
        - 5
        - 4
  - data:
      values:
        - x: 2.95
          y: 1
        - x: 86.2833
          y: 0.8
        - x: 419.617
          y: 0
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 2.95
          y: 1
        - x: 86.2833
          y: 0.8
        - x: 419.617
          y: 0
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 0
          y: 1
        - x: 83.3333
          y: 0.8
        - x: 416.667
          y: 0
    mark:
      type: point
      opacity: 1
      color: "#D55E00"
      filled: true
      size: 24
  - data:
      values:
        - x: 86.2833
          y: 0
        - x: 419.617
          y: 0
    mark:
      type: point
      opacity: 1
      color: "#009E73"
      filled: false
      size: 170
      strokeWidth: 2
  - data:
      values:
        - x: 2.95
          y: 1
          text: k = 0
          dx: 16
          dy: 0
        - x: 86.2833
          y: 0.8
          text: k = 1
          dx: 9
          dy: -12
        - x: 419.617
          y: 0
          text: k = 5
          dx: 9
          dy: -12
    encoding:
      text:
        field: text
        type: nominal
    layer:
      - mark:
          type: text
          align: left
          baseline: middle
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
          baseline: middle
          dx:
            expr: datum.dx
          dy:
            expr: datum.dy
          color: "#0072B2"
          fontWeight: bold
  - data:
      values:
        - x: 2.95
          y: 0
          text: × refused
    mark:
      type: text
      align: left
      baseline: bottom
      dx: 2
      dy: -5
      color: "#008560"
    encoding:
      text:
        field: text
        type: nominal
  - data:
      values:
        - x: 500
          y: 0
    mark:
      type: text
      text: unsafe promotion
      align: left
      baseline: middle
      dx: 8
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 500
          y: 0.046875
    mark:
      type: text
      text: safe promotion
      align: left
      baseline: middle
      dx: 8
      color: "#008560"
      fontWeight: normal
  - data:
      values:
        - x: 500
          y: 0.09375
    mark:
      type: text
      text: expected
      align: left
      baseline: middle
      dx: 8
      color: "#C15500"
      fontWeight: normal
