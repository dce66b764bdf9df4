alt: "Longest time without a successful write, ms, by write quorum. quorum 1: 900 ms; quorum 3: ≥2.70 s."
title:
  text: Longest time without a successful write by write quorum
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 240
data:
  values:
    - x: 1
      height: 900
      text: 900 ms
      color: "#0072B2"
    - x: 3
      height: 2700
      text: ≥2.70 s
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
        - 3000
      nice: false
    axis:
      title: longest time without a successful write, ms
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
