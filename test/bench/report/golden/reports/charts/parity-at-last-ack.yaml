alt: "Followers in sync when the last write was acknowledged, by write quorum. quorum 1: 0 of 5; quorum 3: 0 of 5."
title:
  text: Followers in sync when the last write was acknowledged
  subtitle:
    - 40 writes per quorum · 10 at a time · on 10 keys · 5 followers · delay 0-400 ms · sqlite
width: 600
height: 240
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
layer:
  - data:
      values:
        - x: 1
          from: 0
          to: 5
          text: 5 behind
          color: "#F5CF86"
          textColor: "#222222"
        - x: 3
          from: 0
          to: 5
          text: 5 behind
          color: "#F5CF86"
          textColor: "#222222"
    mark:
      type: bar
      stroke: white
      strokeWidth: 1.5
      width:
        band: 0.328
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
          textColor: "#222222"
        - x: 3
          from: 2.5
          to: 5
          text: 5 behind
          color: "#F5CF86"
          textColor: "#222222"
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
        field: textColor
        type: nominal
        scale: null
