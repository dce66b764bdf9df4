alt: "Failed writes: 0 % at 1 and 0 % at 3."
title:
  text: Failed writes by write quorum
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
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
      title: writes that failed, %
      tickCount: 5
      labels: false
layer:
  - data:
      values:
        - x: 1
          y: 0
        - x: 3
          y: 0
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 0
        - x: 3
          y: 0
    mark:
      type: point
      filled: true
      opacity: 1
      color: "#0072B2"
      size: 64
  - data:
      values:
        - x: 1
          y: 0
          text: 0 %
          dx: -10
          dy: -22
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
          y: 0
    mark:
      type: text
      text: 0 %
      align: left
      baseline: middle
      dx: 12
      color: "#0072B2"
      fontWeight: bold
