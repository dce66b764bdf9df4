alt: "All 80 writes succeeded. Latency of each write, ms. Events: kill n6 at 400 ms."
title:
  text:
    - All 80 writes succeeded
  subtitle:
    - 80 writes, each at the time when it was to start
spacing: 12
vconcat:
  - width: 780
    title:
      text: Latency of each write, ms
      fontSize: 11.5
      offset: 5
    height: 200
    layer:
      - encoding:
          x:
            field: s
            type: quantitative
            scale:
              domain:
                - 0
                - 2.23944
              nice: false
            axis:
              title: time since the run began, s
              tickCount: 10
              labelPadding: 5
        layer:
          - data:
              values:
                - s: 0.4
                  to: 0.9
                  event: kill n6
                  color: "#CC3311"
            mark:
              type: rect
              opacity: 0.07
              fill:
                expr: datum.color
              y: 0
              y2: 200
            encoding:
              x2:
                field: to
          - data:
              values:
                - s: 0.4
                  to: 0.9
                  event: kill n6
                  color: "#CC3311"
            mark:
              type: rule
              strokeDash:
                - 3
                - 3
              stroke:
                expr: datum.color
              y: 0
              y2: 200
            encoding: {}
          - data:
              values:
                - s: 0.3
                  ms: 76.2238
                  outcome: succeeded
                  series: succeeded
                - s: 0.3
                  ms: 8.50953
                  outcome: succeeded
                  series: succeeded
                - … 76 more
                - s: 1.88924
                  ms: 328.024
                  outcome: succeeded
                  series: succeeded
                - s: 1.91478
                  ms: 277.953
                  outcome: succeeded
                  series: succeeded
            mark:
              type: point
              filled: true
              size:
                expr: "datum.outcome === 'succeeded' ? 10 : 36"
              opacity:
                expr: "datum.outcome === 'succeeded' ? 0.6 : 0.9"
              strokeWidth:
                expr: "datum.outcome === 'succeeded' ? 0.5 : 1.3"
            encoding:
              y:
                field: ms
                type: quantitative
                scale:
                  domain:
                    - 0
                    - 365.434
                  nice: false
                axis:
                  title: null
                  format: ",~f"
                  labelOverlap: greedy
                  tickCount: 4
              fill:
                field: series
                type: nominal
                scale:
                  domain:
                    - succeeded
                  range:
                    - "#0072B2"
                legend: null
              stroke:
                field: series
                type: nominal
                scale:
                  domain:
                    - succeeded
                  range:
                    - "#0072B2"
                legend: null
              shape:
                field: series
                type: nominal
                scale:
                  domain:
                    - succeeded
                  range:
                    - circle
                legend: null
      - data:
          values:
            - left: 104
              right: 254
              top: -19
              color: "#D5E6F2"
              opacity: 1
            - left: 428
              right: 772
              top: -19
              color: "#BDD8EB"
              opacity: 1
            - left: 139
              top: -36
              color: "#CC3311"
              right: 313
              opacity: 0.22
            - left: 138
              top: -36
              color: "#CC3311"
              right: 140
              opacity: 1
        mark:
          type: rect
          x:
            expr: datum.left
          x2:
            expr: datum.right
          y:
            expr: datum.top
          y2:
            expr: datum.top + 15
          fill:
            expr: datum.color
          opacity:
            expr: datum.opacity
        encoding: {}
      - data:
          values:
            - text: kill n6
              left: 143
              top: -36
              align: left
            - text: sweep-1 quorum=1
              left: 108
              top: -19
              align: left
            - text: sweep-1 quorum=3
              left: 432
              top: -19
              align: left
        mark:
          type: text
          x:
            expr: datum.left
          y:
            expr: datum.top
          dy: 8
          align:
            expr: datum.align
          fontSize: 11
        encoding:
          text:
            field: text
            type: nominal
