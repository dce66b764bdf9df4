alt: "Throughput: 93.1/s at 1 and 40.5/s at 3."
title:
  text:
    - Throughput by write quorum
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 320
data:
  values:
    - line: ""
      measure: writes/s
      role: main
      run: 0
      name: writes/s
      x: 1
      y: 93.1001
      piece: 0
      isAlone: false
      text: "93.1"
      color: "#0072B2"
      shape: circle
      isHollow: false
      hasSign: false
      dx: 0
    - line: ""
      measure: writes/s
      role: main
      run: 0
      name: writes/s
      x: 3
      y: 40.5014
      piece: 0
      isAlone: false
      text: "40.5"
      color: "#0072B2"
      shape: circle
      isHollow: false
      hasSign: false
      dx: 0
layer:
  - encoding:
      x:
        field: x
        type: ordinal
        scale:
          type: band
          domain:
            - 1
            - 3
          padding: 0
        axis:
          title:
            - "write quorum k: followers that must hold a write before it is acknowledged"
          labelExpr: '[["1"],["3"]][indexof([1,3], datum.value)]'
          labelAngle: 0
      y:
        field: y
        type: quantitative
        scale:
          domain:
            - 0
            - 100.108
          nice: false
        axis:
          title: acknowledged writes per second
          format: ",~f"
          tickCount: 5
    layer:
      - transform:
          - filter: isValid(datum.y) && datum.role !== 'run'
        mark:
          type: bar
          size: 64.4
          xOffset:
            expr: datum.dx
        encoding:
          fill:
            field: name
            type: nominal
            scale:
              domain:
                - writes/s
              range:
                - "#0072B2"
            legend: null
          y:
            field: y
            type: quantitative
            scale:
              domain:
                - 0
                - 100.108
              nice: false
            axis:
              title: acknowledged writes per second
              format: ",~f"
              tickCount: 5
            stack: null
      - transform:
          - filter: isValid(datum.y) && (datum.hasSign || datum.role === 'run')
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
          xOffset:
            expr: datum.dx
        encoding:
          stroke:
            field: color
            type: nominal
            scale: null
  - data:
      values:
        - text: "93.1"
          color: "#0072B2"
          left: 150
          align: center
          middle: 13
          weight: bold
        - text: "40.5"
          color: "#0072B2"
          left: 450
          align: center
          middle: 182
          weight: bold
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
