alt: "Latency, throughput and parity by write quorum: The mean latency rises from 84.7 ms at quorum 1 to 217 ms at quorum 3; Distribution of
  the write latency; Throughput by write quorum; Followers in sync when the last write was acknowledged."
title:
  text: Latency, throughput and parity by write quorum
  subtitle: 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
  fontSize: 18
  subtitleFontSize: 12
  offset: 22
columns: 2
spacing:
  row: 44
  column: 52
concat:
  - title:
      text:
        - The mean latency rises from 84.7 ms at quorum 1 to 217 ms at
        - quorum 3
      fontSize: 13
      offset: 22
    width: 400
    height: 240
    encoding:
      x:
        field: x
        type: quantitative
        scale:
          domain:
            - 0.7
            - 3.3
          nice: false
          zero: false
        axis:
          values:
            - 1
            - 3
          labelExpr: '["1","3"][indexof([1,3], datum.value)]'
          labelLimit: 0
          labelOverlap: false
          labelFlush: false
          labelAngle: 0
          title:
            - "write quorum k: followers that must hold a write before it is"
            - acknowledged
      y:
        field: y
        type: quantitative
        scale:
          domain:
            - 0
            - 400
          nice: false
        axis:
          title: "latency of a write, ms (bars: 95 % interval of the mean)"
          tickCount: 5
          labels: true
    layer:
      - data:
          values:
            - x: 1
              y: 187.589
              mark: "*"
            - x: 3
              y: 348.032
              mark: "*"
        mark:
          type: line
          color: "#666666"
          strokeWidth: 1.25
      - data:
          values:
            - x: 1
              y: 171.852
            - x: 3
              y: 323.766
        mark:
          type: line
          color: "#B0578A"
          strokeWidth: 1.25
      - data:
          values:
            - x: 1
              y: 76.2238
            - x: 3
              y: 209.401
        mark:
          type: line
          color: "#009E73"
          strokeWidth: 1.25
      - data:
          values:
            - x: 1
              y: 66.6667
            - x: 3
              y: 200
        mark:
          type: line
          color: "#D55E00"
          strokeWidth: 1.75
          strokeDash:
            - 5
            - 4
      - data:
          values:
            - x: 1
              y: 84.7323
            - x: 3
              y: 217.422
        mark:
          type: line
          color: "#0072B2"
          strokeWidth: 2.5
      - data:
          values:
            - x: 1
              y: 84.7323
            - x: 3
              y: 217.422
        mark:
          type: point
          filled: true
          opacity: 1
          color: "#0072B2"
          size: 64
      - data:
          values:
            - x: 1
              y: 66.2452
              high: 103.219
            - x: 3
              y: 183.503
              high: 251.341
        mark:
          type: rule
          color: "#0072B2"
        encoding:
          y2:
            field: high
      - data:
          values:
            - x: 1
              y: 66.2452
            - x: 1
              y: 103.219
            - x: 3
              y: 183.503
            - x: 3
              y: 251.341
        mark:
          type: point
          shape: stroke
          color: "#0072B2"
          opacity: 1
          size: 80
          strokeWidth: 1
      - data:
          values:
            - x: 1
              y: 187.589
              mark: "*"
              color: "#666666"
            - x: 3
              y: 348.032
              mark: "*"
              color: "#666666"
        mark:
          type: square
          opacity: 1
          size: 36
        encoding:
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - x: 1
              y: 84.7323
              text: "84.7"
              dx: -35
              dy: -19
        encoding:
          text:
            field: text
            type: nominal
        layer:
          - mark:
              type: text
              align: left
              baseline: top
              dx:
                expr: datum.dx
              dy:
                expr: datum.dy
              color: white
              fontWeight: bold
              stroke: white
              strokeWidth: 5
              strokeJoin: round
          - mark:
              type: text
              align: left
              baseline: top
              dx:
                expr: datum.dx
              dy:
                expr: datum.dy
              color: "#0072B2"
              fontWeight: bold
      - data:
          values:
            - x: 3
              y: 348.399
        mark:
          type: text
          text: p99 348*
          align: left
          baseline: middle
          dx: 12
          color: "#666666"
          fontWeight: normal
      - data:
          values:
            - x: 3
              y: 323.399
        mark:
          type: text
          text: p95 324
          align: left
          baseline: middle
          dx: 12
          color: "#B0578A"
          fontWeight: normal
      - data:
          values:
            - x: 3
              y: 208.941
        mark:
          type: text
          text: median 209
          align: left
          baseline: middle
          dx: 12
          color: "#008560"
          fontWeight: normal
      - data:
          values:
            - x: 3
              y: 183.941
        mark:
          type: text
          text: model 200
          align: left
          baseline: middle
          dx: 12
          color: "#C15500"
          fontWeight: normal
      - data:
          values:
            - x: 3
              y: 233.941
        mark:
          type: text
          text: mean 217
          align: left
          baseline: middle
          dx: 12
          color: "#0072B2"
          fontWeight: bold
  - title:
      text: Distribution of the write latency
      fontSize: 13
      offset: 22
    width: 400
    height: 240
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
            - -0.142857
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
              high: 1.30338
              color: "#9ECAE1"
            - ms: 12
              to: 24
              base: 1
              high: 1.60676
              color: "#9ECAE1"
            - … 32 more
            - ms: 324
              to: 336
              base: 0
              high: 0.171429
              color: "#084594"
            - ms: 348
              to: 360
              base: 0
              high: 0.171429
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
              base: 1.85714
              row: 0
            - ms: 12
              base: 1.75742
              row: 0
            - … 56 more
            - ms: 348
              base: 0.0641049
              row: 1
            - ms: 360
              base: 0.0641049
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
  - title:
      text: Throughput by write quorum
      fontSize: 13
      offset: 22
    width: 400
    height: 240
    encoding:
      x:
        field: x
        type: ordinal
        sort: null
        scale:
          type: band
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
          title:
            - "write quorum k: followers that must hold a write before it is"
            - acknowledged
      y:
        field: y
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
    layer:
      - data:
          values:
            - x: 1
              y: 93.1001
            - x: 3
              y: 40.5014
        mark:
          type: bar
          color: "#0072B2"
          size: 64.4
          opacity: 1
          xOffset: 0
      - data:
          values:
            - x: 1
              y: 93.1001
              text: "93.1"
              color: "#0072B2"
              dx: 0
            - x: 3
              y: 40.5014
              text: "40.5"
              color: "#0072B2"
              dx: 0
        mark:
          type: text
          fontWeight: bold
          baseline: bottom
          dx:
            expr: datum.dx
          dy: -4
        encoding:
          text:
            field: text
            type: nominal
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values: []
        mark:
          type: text
          fontWeight: bold
          align: left
          baseline: top
          dx: 12
          dy:
            expr: datum.dy
        encoding:
          text:
            field: text
            type: nominal
          color:
            field: color
            type: nominal
            scale: null
          x:
            value: 400
          y:
            value: 0
  - title:
      text: Followers in sync when the last write was acknowledged
      fontSize: 13
      offset: 22
    width: 400
    height: 240
    encoding:
      x:
        field: x
        type: ordinal
        sort: null
        scale:
          type: band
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
          title:
            - "write quorum k: followers that must hold a write before it is"
            - acknowledged
    layer:
      - data:
          values:
            - x: 1
              from: 0
              to: 5
              text: 5 behind
              color: "#F5CF86"
              labelColor: "#222222"
            - x: 3
              from: 0
              to: 5
              text: 5 behind
              color: "#F5CF86"
              labelColor: "#222222"
        mark:
          type: bar
          stroke: white
          strokeWidth: 1.5
          width:
            band: 0.492
        encoding:
          y:
            field: from
            type: quantitative
            scale:
              domain:
                - 0
                - 5
            axis:
              title: followers
              format: d
              tickMinStep: 1
              tickCount: 5
          y2:
            field: to
          color:
            field: color
            type: nominal
            scale: null
      - data:
          values:
            - x: 1
              from: 2.5
              to: 5
              text: 5 behind
              color: "#F5CF86"
              labelColor: "#222222"
            - x: 3
              from: 2.5
              to: 5
              text: 5 behind
              color: "#F5CF86"
              labelColor: "#222222"
        mark:
          type: text
          baseline: middle
          fontWeight: bold
        encoding:
          y:
            field: from
            type: quantitative
            scale:
              domain:
                - 0
                - 5
            axis:
              title: followers
              format: d
              tickMinStep: 1
              tickCount: 5
          text:
            field: text
            type: nominal
          color:
            field: labelColor
            type: nominal
            scale: null
