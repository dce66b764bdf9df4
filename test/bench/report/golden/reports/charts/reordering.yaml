alt: "Values that would be wrong without versions. quorum 1: 14 of 50; quorum 3: 2 of 50."
title:
  text: Without versions, 16 of 100 values would have ended wrong
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 200
data:
  values:
    - x: 1
      height: 14
      text: 14 of 50
      color: "#D55E00"
    - x: 3
      height: 2
      text: 2 of 50
      color: "#D55E00"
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
        - 20
      nice: false
    axis:
      title: values on followers that a late message would overwrite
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
