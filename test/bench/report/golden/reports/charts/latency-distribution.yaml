alt: "Histograms of write latency, one per write quorum. Means: quorum 1: 84.7 ms; quorum 3: 217 ms."
title:
  text: Distribution of the write latency
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 144
encoding:
  x:
    field: ms
    type: quantitative
    scale:
      domain:
        - 0
        - 360
      nice: false
    axis:
      title: latency of a write, ms
      grid: true
      tickCount: 6
  y:
    field: base
    type: quantitative
    scale:
      domain:
        - -0.25
        - 2
      nice: false
    axis:
      title: "writes per 12 ms, scaled by row; outline: model"
      labels: false
      grid: false
layer:
  - data:
      values:
        - ms: 0
          to: 12
          base: 1
          high: 1.26546
          color: "#9ECAE1"
        - ms: 12
          to: 24
          base: 1
          high: 1.53091
          color: "#9ECAE1"
        - … 32 more
        - ms: 324
          to: 336
          base: 0
          high: 0.15
          color: "#084594"
        - ms: 348
          to: 360
          base: 0
          high: 0.15
          color: "#084594"
    mark:
      type: rect
      stroke: white
      strokeWidth: 0.5
    encoding:
      x2:
        field: to
      y2:
        field: high
      color:
        field: color
        type: nominal
        scale: null
  - data:
      values:
        - ms: 0
          base: 1.75
          row: 0
        - ms: 12
          base: 1.66274
          row: 0
        - … 56 more
        - ms: 348
          base: 0.0560918
          row: 1
        - ms: 360
          base: 0.0560918
          row: 1
    mark:
      type: line
      interpolate: step-after
      color: "#D55E00"
      strokeWidth: 1.25
    encoding:
      detail:
        field: row
        type: nominal
  - data:
      values:
        - ms: 0
          base: 1
          text: k = 1
        - ms: 0
          base: 0
          text: k = 3
    mark:
      type: text
      align: right
      baseline: bottom
      dx: -10
      fontWeight: bold
    encoding:
      text:
        field: text
        type: nominal
  - data:
      values:
        - ms: 84.7323
          base: 1
          text: "84.7"
        - ms: 217.422
          base: 0
          text: "217"
    mark:
      type: tick
      orient: vertical
      color: "#222222"
      thickness: 2
      size: 7
      yOffset: 4
  - data:
      values:
        - ms: 84.7323
          base: 1
          text: "84.7"
        - ms: 217.422
          base: 0
          text: "217"
    mark:
      type: text
      align: left
      baseline: top
      dx: 5
      dy: 1
      color: "#222222"
    encoding:
      text:
        field: text
        type: nominal
  - data:
      values: []
    mark:
      type: text
      align: left
      baseline: bottom
      dx: 6
      color: "#666666"
    encoding:
      text:
        field: text
        type: nominal
