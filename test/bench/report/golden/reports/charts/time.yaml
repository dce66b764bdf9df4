alt: "All 80 writes succeeded. Latency against the time since the run began: 80 writes, the slowest took 348 ms. Marks: kill n6 at 2.00 s;
  quorum 3 → 5 at 4.00 s."
spacing: 30
bounds: flush
vconcat:
  - width: 880
    height: 56
    encoding:
      x:
        field: s
        type: quantitative
        scale:
          domain:
            - 0
            - 9
          nice: false
        axis: null
      y:
        field: top
        type: quantitative
        scale:
          domain:
            - 56
            - 0
          nice: false
        axis: null
    layer:
      - data:
          values:
            - s: 0.3
              to: 0.729645
              top: 38
              bottom: 51
              color: "#ECECEC"
              text: "1"
            - s: 1.22965
              to: 2.21727
              top: 38
              bottom: 51
              color: "#DFDFDF"
              text: quorum 3
        mark:
          type: rect
          opacity: 1
        encoding:
          x2:
            field: to
          y2:
            field: bottom
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - s: 2
              to: 9
              top: 0
              bottom: 14
              color: "#CC3311"
            - s: 4
              to: 4
              top: 17
              bottom: 31
              color: "#0072B2"
        mark:
          type: rect
          opacity: 0.25
        encoding:
          x2:
            field: to
          y2:
            field: bottom
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - s: 2
              to: 9
              top: 0
              bottom: 14
              color: "#CC3311"
            - s: 4
              to: 4
              top: 17
              bottom: 31
              color: "#0072B2"
        mark:
          type: rule
          strokeWidth: 2
        encoding:
          y2:
            field: bottom
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - s: 2
              top: 7
              text: kill n6
              color: "#222222"
            - s: 4
              top: 24
              text: quorum 3 → 5
              color: "#222222"
        mark:
          type: text
          align: left
          baseline: middle
          dx: 4
          fontSize: 10.5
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
            - s: 0.514823
              to: 0.729645
              top: 44.5
              bottom: 51
              color: "#222222"
              text: "1"
            - s: 1.72346
              to: 2.21727
              top: 44.5
              bottom: 51
              color: "#222222"
              text: quorum 3
        mark:
          type: text
          align: center
          baseline: middle
          fontSize: 10.5
        encoding:
          text:
            field: text
            type: nominal
          color:
            field: color
            type: nominal
            scale: null
  - width: 880
    height: 260
    layer:
      - data:
          values:
            - s: 2
              to: 9
              color: "#CC3311"
        mark:
          type: rect
          opacity: 0.09
        encoding:
          x2:
            field: to
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - s: 0.3
            - s: 1.22965
        mark:
          type: rule
          color: "#E6E6E6"
      - data:
          values:
            - s: 2
              color: "#CC3311"
            - s: 4
              color: "#0072B2"
        mark:
          type: rule
          strokeDash:
            - 3
            - 3
          strokeWidth: 1
          opacity: 0.8
        encoding:
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - s: 0.3
              ms: 76.2238
            - s: 0.3
              ms: 8.50953
            - … 76 more
            - s: 1.88924
              ms: 328.024
            - s: 1.91478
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
                - 444.444
              nice: false
            axis:
              title: latency of a write, ms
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
                - 444.444
              nice: false
            axis:
              title: latency of a write, ms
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
                - 444.444
              nice: false
            axis:
              title: latency of a write, ms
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
    encoding:
      x:
        field: s
        type: quantitative
        scale:
          domain:
            - 0
            - 9
          nice: false
        axis:
          title: time since the run began, s
          tickCount: 10
          grid: false
title:
  text: All 80 writes succeeded
  subtitle:
    - 80 writes, each at the time when it was to start
