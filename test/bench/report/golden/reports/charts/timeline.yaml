alt: "Latency of requests in ms, by their start time. quorum 1: All 40 writes succeeded; quorum 3: All 40 writes succeeded."
spacing: 0
bounds: flush
vconcat:
  - width: 800
    height: 42
    encoding:
      x:
        field: left
        type: quantitative
        scale:
          domain:
            - 0
            - 800
          nice: false
        axis: null
      y:
        field: top
        type: quantitative
        scale:
          domain:
            - 42
            - 0
          nice: false
        axis: null
    layer:
      - data:
          values:
            - text: "quorum 1: All 40 writes succeeded"
              left: 0
              top: 39
        mark:
          type: text
          align: left
          baseline: bottom
          fontWeight: bold
        encoding:
          text:
            field: text
            type: nominal
      - data:
          values: []
        mark:
          type: rule
          color: "#222222"
        encoding:
          y2:
            value: 42
      - data:
          values: []
        mark:
          type: text
          align: left
          baseline: top
          dx: 4
        encoding:
          text:
            field: text
            type: nominal
  - width: 800
    height: 120
    encoding:
      x:
        field: s
        type: quantitative
        scale:
          domain:
            - 0
            - 0.770355
          nice: false
        axis:
          title: null
          tickCount: 10
          labelPadding: 3
    layer:
      - data:
          values: []
        mark:
          type: rule
          color: "#222222"
      - data:
          values:
            - s: 0
              ms: 76.2238
            - s: 0
              ms: 8.50953
            - … 36 more
            - s: 0.26607
              ms: 42.8232
            - s: 0.266994
              ms: 19.6511
        mark:
          type: point
          filled: true
          color: "#0072B2"
          opacity: 0.6
          size: 14
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
      - data:
          values: []
        mark:
          type: point
          shape: cross
          angle: 45
          filled: true
          color: "#CC3311"
          opacity: 0.8
          size: 50
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
      - data:
          values: []
        mark:
          type: text
          align: right
          baseline: middle
          dx: -8
          color: "#CC3311"
          fontWeight: bold
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
          text:
            field: text
            type: nominal
  - width: 800
    height: 57
    encoding:
      x:
        field: left
        type: quantitative
        scale:
          domain:
            - 0
            - 800
          nice: false
        axis: null
      y:
        field: top
        type: quantitative
        scale:
          domain:
            - 57
            - 0
          nice: false
        axis: null
    layer:
      - data:
          values:
            - text: "quorum 3: All 40 writes succeeded"
              left: 0
              top: 39
        mark:
          type: text
          align: left
          baseline: bottom
          fontWeight: bold
        encoding:
          text:
            field: text
            type: nominal
      - data:
          values:
            - text: kill n6
              left: 800
              top: 42
        mark:
          type: rule
          color: "#222222"
        encoding:
          y2:
            value: 57
      - data:
          values:
            - text: kill n6
              left: 800
              top: 42
        mark:
          type: text
          align: left
          baseline: top
          dx: 4
        encoding:
          text:
            field: text
            type: nominal
  - width: 800
    height: 120
    encoding:
      x:
        field: s
        type: quantitative
        scale:
          domain:
            - 0
            - 0.770355
          nice: false
        axis:
          title: time since the load began, s
          tickCount: 10
          labelPadding: 3
    layer:
      - data:
          values:
            - s: 0.770355
              text: kill n6
        mark:
          type: rule
          color: "#222222"
      - data:
          values:
            - s: 0
              ms: 246.111
            - s: 0
              ms: 91.0716
            - … 36 more
            - s: 0.659596
              ms: 328.024
            - s: 0.685137
              ms: 277.953
        mark:
          type: point
          filled: true
          color: "#0072B2"
          opacity: 0.6
          size: 14
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
      - data:
          values: []
        mark:
          type: point
          shape: cross
          angle: 45
          filled: true
          color: "#CC3311"
          opacity: 0.8
          size: 50
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
      - data:
          values: []
        mark:
          type: text
          align: right
          baseline: middle
          dx: -8
          color: "#CC3311"
          fontWeight: bold
        encoding:
          y:
            field: ms
            type: quantitative
            scale:
              domain:
                - 0
                - 510.638
              nice: false
            axis:
              title: null
              values:
                - 0
                - 100
                - 200
                - 300
                - 400
              format: ",.6~f"
          text:
            field: text
            type: nominal
title:
  text: Latency of requests in ms, by their start time
  subtitle:
    - "At the start: leader n1, 40 writes, 10 at a time, on 10 keys, 5 followers, delay 0-400 ms, sqlite."
