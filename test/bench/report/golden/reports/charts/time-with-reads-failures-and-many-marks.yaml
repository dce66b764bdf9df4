alt: "10 of 34 writes failed. Latency against the time since the run began: 34 writes, the slowest took 315 ms; 26 reads, the slowest took
  0.800 ms. Marks: pause n0 at 0 ms; pause n1 at 300 ms; pause n2 at 600 ms; pause n3 at 900 ms; pause n4 at 1.20 s; pause n5 at 1.50 s;
  pause n6 at 1.80 s; pause n7 at 2.10 s; pause n8 at 2.40 s."
spacing: 30
bounds: flush
vconcat:
  - width: 880
    height: 39
    encoding:
      x:
        field: s
        type: quantitative
        scale:
          domain:
            - 0
            - 7.06524
          nice: false
        axis: null
      y:
        field: top
        type: quantitative
        scale:
          domain:
            - 39
            - 0
          nice: false
        axis: null
    layer:
      - data:
          values:
            - s: 0
              to: 7.06524
              top: -1.5
              text: pause
              color: "#B75A23"
        mark:
          type: rule
          color: "#E6E6E6"
        encoding:
          x2:
            field: to
      - data:
          values:
            - s: 0
              to: 7.06524
              top: -1.5
              text: pause
              color: "#B75A23"
        mark:
          type: text
          align: right
          baseline: middle
          dx: -8
          dy: 8.5
          fontSize: 10.5
          fontWeight: bold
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
            - s: 0
              to: 0.25
              top: 21
              bottom: 34
              color: "#ECECEC"
              text: wait
            - s: 0.3
              to: 7.06524
              top: 21
              bottom: 34
              color: "#DFDFDF"
              text: mixed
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
            - s: 0
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - s: 0.3
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - s: 2.4
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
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
            - s: 0
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - s: 0.3
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
            - s: 2.4
              to: 5
              top: 0
              bottom: 14
              color: "#EE7733"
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
            - s: 0
              top: 7
              text: ""
              color: "#222222"
            - s: 0.3
              top: 7
              text: ""
              color: "#222222"
            - … 5 more
            - s: 2.1
              top: 7
              text: ""
              color: "#222222"
            - s: 2.4
              top: 7
              text: ""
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
            - s: 0.125
              to: 0.25
              top: 27.5
              bottom: 34
              color: "#222222"
              text: wait
            - s: 3.68262
              to: 7.06524
              top: 27.5
              bottom: 34
              color: "#222222"
              text: mixed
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
            - s: 0
              to: 5
              color: "#EE7733"
            - s: 0.3
              to: 5
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              to: 5
              color: "#EE7733"
            - s: 2.4
              to: 5
              color: "#EE7733"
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
            - s: 0
            - s: 0.3
        mark:
          type: rule
          color: "#E6E6E6"
      - data:
          values:
            - s: 0
              color: "#EE7733"
            - s: 0.3
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              color: "#EE7733"
            - s: 2.4
              color: "#EE7733"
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
              ms: 246.111
            - s: 0.3
              ms: 91.0716
            - … 20 more
            - s: 5.39187
              ms: 303.567
            - s: 5.40385
              ms: 315.094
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
          values:
            - s: 0.3
              ms: 427.35
            - s: 0.3
              ms: 427.35
            - … 6 more
            - s: 0.996399
              ms: 427.35
            - s: 2.06524
              ms: 427.35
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
          values:
            - s: 0
              ms: 427.35
              text: × 10 failed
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
            - 7.06524
          nice: false
        axis: null
  - width: 880
    height: 140
    layer:
      - data:
          values:
            - s: 0
              to: 5
              color: "#EE7733"
            - s: 0.3
              to: 5
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              to: 5
              color: "#EE7733"
            - s: 2.4
              to: 5
              color: "#EE7733"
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
            - s: 0
            - s: 0.3
        mark:
          type: rule
          color: "#E6E6E6"
      - data:
          values:
            - s: 0
              color: "#EE7733"
            - s: 0.3
              color: "#EE7733"
            - … 5 more
            - s: 2.1
              color: "#EE7733"
            - s: 2.4
              color: "#EE7733"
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
              ms: 0.8
            - s: 0.3
              ms: 0.8
            - … 22 more
            - s: 5.40225
              ms: 0.8
            - s: 5.40305
              ms: 0.8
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
                - 0.982456
              nice: false
            axis:
              title: latency of a read, ms
              values:
                - 0
                - 0.2
                - 0.4
                - 0.6
                - 0.8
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
                - 0.982456
              nice: false
            axis:
              title: latency of a read, ms
              values:
                - 0
                - 0.2
                - 0.4
                - 0.6
                - 0.8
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
                - 0.982456
              nice: false
            axis:
              title: latency of a read, ms
              values:
                - 0
                - 0.2
                - 0.4
                - 0.6
                - 0.8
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
            - 7.06524
          nice: false
        axis:
          title: time since the run began, s
          tickCount: 10
          grid: false
title:
  text: 10 of 34 writes failed
  subtitle:
    - 34 writes, 26 reads, each at the time when it was to start
