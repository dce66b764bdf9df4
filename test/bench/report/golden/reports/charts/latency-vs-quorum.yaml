alt: "Mean latency of a write: 84.7 ms at 1 and 217 ms at 3."
title:
  text:
    - The mean latency rises from 84.7 ms at quorum 1 to 217 ms at quorum 3
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
    - "error bars: 95 % interval of the mean"
    - "* or a square: too few requests for this percentile, so it is the slowest one"
width: 600
height: 320
data:
  values:
    - line: ""
      measure: mean
      role: main
      run: 0
      name: mean
      x: 1
      y: 84.7323
      piece: 0
      isAlone: false
      text: "84.7"
      low: 66.2452
      high: 103.219
      color: "#0072B2"
      shape: circle
      isHollow: false
      hasSign: false
    - line: ""
      measure: mean
      role: main
      run: 0
      name: mean
      x: 3
      y: 217.422
      piece: 0
      isAlone: false
      text: "217"
      low: 183.503
      high: 251.341
      color: "#0072B2"
      shape: circle
      isHollow: false
      hasSign: false
    - … 6 more
    - line: ""
      measure: model
      role: model
      run: 0
      name: model
      x: 1
      y: 66.6667
      piece: 0
      isAlone: false
      text: "66.7"
      color: "#D55E00"
      shape: circle
      isHollow: false
      hasSign: false
    - line: ""
      measure: model
      role: model
      run: 0
      name: model
      x: 3
      y: 200
      piece: 0
      isAlone: false
      text: "200"
      color: "#D55E00"
      shape: circle
      isHollow: false
      hasSign: false
layer:
  - encoding:
      x:
        field: x
        type: quantitative
        scale:
          domain:
            - 1
            - 3
          nice: false
          zero: false
          padding: 51
        axis:
          title:
            - "write quorum k: followers that must hold a write before it is acknowledged"
          values:
            - 1
            - 3
          format: ",.12~r"
          labelAngle: 0
          labelPadding: 9
      y:
        field: y
        type: quantitative
        scale:
          domain:
            - 0
            - 374.228
          nice: false
        axis:
          title: latency of a write, ms
          format: ",~f"
          tickCount: 5
    layer:
      - transform:
          - filter: isValid(datum.y) && datum.role === 'minor'
        mark:
          type: line
          strokeWidth: 1.25
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
          detail:
            - field: line
              type: nominal
            - field: measure
              type: nominal
            - field: run
              type: nominal
            - field: piece
              type: nominal
      - transform:
          - filter: isValid(datum.y) && datum.role === 'model'
        mark:
          type: line
          strokeWidth: 1.5
          strokeDash:
            - 5
            - 4
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
          detail:
            - field: line
              type: nominal
            - field: measure
              type: nominal
            - field: run
              type: nominal
            - field: piece
              type: nominal
      - transform:
          - filter: isValid(datum.y) && datum.role === 'main'
        mark:
          type: line
          strokeWidth: 2.5
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
          detail:
            - field: line
              type: nominal
            - field: measure
              type: nominal
            - field: run
              type: nominal
            - field: piece
              type: nominal
      - transform:
          - filter: isValid(datum.y) && isValid(datum.high)
        mark:
          type: rule
        encoding:
          y:
            field: low
          y2:
            field: high
          stroke:
            field: color
            type: nominal
            scale: null
      - transform:
          - filter: isValid(datum.y) && isValid(datum.high)
        mark:
          type: point
          shape: stroke
          opacity: 1
          size: 80
          strokeWidth: 1
        encoding:
          y:
            field: low
          stroke:
            field: color
            type: nominal
            scale: null
      - transform:
          - filter: isValid(datum.y) && isValid(datum.high)
        mark:
          type: point
          shape: stroke
          opacity: 1
          size: 80
          strokeWidth: 1
        encoding:
          y:
            field: high
          stroke:
            field: color
            type: nominal
            scale: null
      - transform:
          - filter: isValid(datum.y) && datum.role !== 'main' && (datum.hasSign || datum.isAlone)
        mark:
          type: point
          opacity:
            expr: "datum.role === 'run' ? 0.4 : 1"
          shape:
            expr: datum.shape
          size:
            expr: "datum.role !== 'main' ? 22 : datum.hasSign ? 90 : 40"
          strokeWidth:
            expr: "datum.role === 'main' ? 2 : 1"
          fill:
            expr: "datum.isHollow ? 'white' : datum.color"
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
      - transform:
          - filter: isValid(datum.y) && datum.role === 'main'
        mark:
          type: point
          opacity:
            expr: "datum.role === 'run' ? 0.4 : 1"
          shape:
            expr: datum.shape
          size:
            expr: "datum.role !== 'main' ? 22 : datum.hasSign ? 90 : 40"
          strokeWidth:
            expr: "datum.role === 'main' ? 2 : 1"
          fill:
            expr: "datum.isHollow ? 'white' : datum.color"
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
  - data:
      values:
        - text: mean 217
          color: "#0072B2"
          weight: bold
          left: 561
          align: left
          middle: 126
        - text: median 209
          color: "#008560"
          weight: normal
          left: 561
          align: left
          middle: 141
        - text: p95 324
          color: "#B0578A"
          weight: normal
          left: 561
          align: left
          middle: 43
        - text: p99 348*
          color: "#666666"
          weight: normal
          left: 561
          align: left
          middle: 22
        - text: model 200
          color: "#C15500"
          weight: normal
          left: 561
          align: left
          middle: 156
        - text: "84.7"
          color: "#0072B2"
          weight: bold
          left: 43
          align: right
          middle: 236
    encoding:
      text:
        field: text
        type: nominal
    layer:
      - mark:
          type: text
          x:
            expr: datum.left
          y:
            expr: datum.middle
          align:
            expr: datum.align
          baseline: middle
          fontWeight:
            expr: datum.weight
          fontSize:
            expr: "datum.text === '×' ? 15 : 11.5"
          color: white
          stroke: white
          strokeWidth: 3
          strokeJoin: round
      - mark:
          type: text
          x:
            expr: datum.left
          y:
            expr: datum.middle
          align:
            expr: datum.align
          baseline: middle
          fontWeight:
            expr: datum.weight
          fontSize:
            expr: "datum.text === '×' ? 15 : 11.5"
        encoding:
          color:
            field: color
            type: nominal
            scale: null
