alt: "Acknowledged writes per second, by write quorum. quorum 1: 93.1; quorum 3: 40.5."
title:
  text: Throughput by write quorum
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 240
data:
  values:
    - x: 1
      height: 93.1001
      text: "93.1"
      color: "#0072B2"
    - x: 3
      height: 40.5014
      text: "40.5"
      color: "#0072B2"
encoding:
  x:
    field: x
    type: ordinal
    sort: null
    scale:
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
      title: write quorum k
  y:
    field: height
    type: quantitative
    scale:
      domain:
        - 0
        - 120
      nice: false
    axis:
      title: acknowledged writes per second
      tickCount: 5
      labels: true
  color:
    field: color
    type: nominal
    scale: null
layer:
  - mark:
      type: bar
      width:
        band: 0.22
  - mark:
      type: text
      baseline: bottom
      dy: -4
      fontWeight: bold
    encoding:
      text:
        field: text
        type: nominal
