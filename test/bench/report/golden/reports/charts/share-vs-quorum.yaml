alt: "Stale reads 0 ms after the acknowledgement, by write quorum. at-1: 79 % at quorum 1; at-3: 38 % at quorum 3."
title:
  text: Stale reads 0 ms after the acknowledgement, by write quorum
  subtitle:
    - 5 followers, delay 0-400 ms
    - "rings: the model, from the delays that were drawn for these very writes"
width: 600
height: 320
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
      title: "write quorum k: followers that must hold a write before it is acknowledged"
  y:
    field: y
    type: quantitative
    scale:
      domain:
        - 0
        - 0.8
      nice: false
    axis:
      title: reads that missed the write
      format: ~%
      tickCount: 5
layer:
  - data:
      values:
        - x: 1
          y: 0.791667
    mark:
      type: line
      color: "#0072B2"
      strokeWidth: 2.5
  - data:
      values:
        - x: 3
          y: 0.383333
    mark:
      type: line
      color: "#E69F00"
      strokeWidth: 2.5
  - data:
      values:
        - x: 1
          y: 0.791667
          label: at-1
        - x: 3
          y: 0.383333
          label: at-3
    mark:
      type: point
      filled: true
      opacity: 1
      size: 80
    encoding:
      color:
        field: label
        type: nominal
        scale:
          domain:
            - at-1
            - at-3
          range:
            - "#0072B2"
            - "#E69F00"
        legend:
          title: null
          orient: top
          columns: 3
          labelFontSize: 11.5
          labelColor: "#222222"
          labelLimit: 0
          offset: 26
      shape:
        field: label
        type: nominal
        scale:
          domain:
            - at-1
            - at-3
          range:
            - circle
            - diamond
            - triangle-down
            - cross
            - triangle-right
            - triangle-left
        legend:
          title: null
          orient: top
          columns: 3
          labelFontSize: 11.5
          labelColor: "#222222"
          labelLimit: 0
          offset: 26
  - data:
      values:
        - x: 1
          y: 0.791667
    mark:
      type: point
      opacity: 1
      color: "#0072B2"
      size: 150
      strokeWidth: 1.5
  - data:
      values:
        - x: 3
          y: 0.383333
    mark:
      type: point
      opacity: 1
      color: "#E69F00"
      size: 150
      strokeWidth: 1.5
