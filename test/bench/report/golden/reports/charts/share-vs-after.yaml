alt: '79 % of the reads at a follower miss the write right after its ack, and still 33 % after 200 ms in "stale-1". measured: 79 % at 0 ms,
  33 % at 200 ms.'
title:
  text:
    - 79 % of the reads at a follower miss the write right after its ack, and still 33
    - '% after 200 ms in "stale-1"'
  subtitle:
    - quorum 1, 5 followers, delay 0-400 ms
    - "shaded: 95 % interval (Wilson) · model: from the delays that were drawn for these very writes"
width: 600
height: 320
encoding:
  x:
    field: x
    type: quantitative
    scale:
      domain:
        - 0
        - 200.3
      nice: false
    axis:
      values:
        - 0
        - 200
      format: ",.6~f"
      title: time from the write’s acknowledgement to the read, ms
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
      values:
        - x: 0.3
          y: 0.710523
          high: 0.854716
        - x: 200.3
          y: 0.255317
          high: 0.421689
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
        - x: 0.3
          y: 0.791667
        - x: 200.3
          y: 0.333333
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 0.3
          y: 0.791667
        - x: 200.3
          y: 0.333333
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 0.3
          y: 0.791667
        - x: 200.3
          y: 0.333333
    mark:
      type: line
      color: "#D55E00"
      strokeWidth: 1.75
      strokeDash:
        - 5
        - 4
  - data:
      values:
        - x: 200.3
          y: 0.309896
    mark:
      type: text
      text: measured 33 %
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
  - data:
      values:
        - x: 200.3
          y: 0.356771
    mark:
      type: text
      text: model 33 %
      align: left
      baseline: middle
      dx: 12
      color: "#C15500"
      fontWeight: normal
