alt: "Lost writes: calm not measured; crash not measured."
title:
  text: Lost writes by write quorum
  subtitle:
    - 40 writes, 10 at a time, on 10 keys, 5 followers, delay 0-400 ms, sqlite
width: 600
height: 320
encoding:
  x:
    field: x
    type: ordinal
    sort: null
    scale:
      type: band
      padding: 0
      domain:
        - 1
        - 3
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
      title: acknowledged writes that were lost
      tickCount: 5
      labels: false
layer:
  - data:
      values: []
    mark:
      type: bar
      color: "#0072B2"
      size: 64.4
      opacity: 1
      xOffset: -35
  - data:
      values: []
    mark:
      type: bar
      color: "#E69F00"
      size: 64.4
      opacity: 1
      xOffset: 35
  - data:
      values:
        - x: 1
          y: 0
          text: "-"
          color: "#0072B2"
          dx: -35
        - x: 3
          y: 0
          text: "-"
          color: "#0072B2"
          dx: -35
        - x: 1
          y: 0
          text: "-"
          color: "#9B6900"
          dx: 35
        - x: 3
          y: 0
          text: "-"
          color: "#9B6900"
          dx: 35
    mark:
      type: text
      fontWeight: bold
      baseline: bottom
      dx:
        expr: datum.dx
      dy: -4
    encoding:
      text:
        field: text
        type: nominal
      color:
        field: color
        type: nominal
        scale: null
  - data:
      values:
        - text: ■ calm
          color: "#0072B2"
          dy: 0
        - text: ■ crash
          color: "#9B6900"
          dy: 17
    mark:
      type: text
      fontWeight: bold
      align: left
      baseline: top
      dx: 12
      dy:
        expr: datum.dy
    encoding:
      text:
        field: text
        type: nominal
      color:
        field: color
        type: nominal
        scale: null
      x:
        value: 600
      y:
        value: 0
