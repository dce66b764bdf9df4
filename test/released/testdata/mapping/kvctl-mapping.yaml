leader: primary
followers:
  - a
  - b
quorum: ACKS
delay:
  min: LAG_MIN
  max: LAG_MAX
  unit: s
write:
  method: POST
  path: /set
  body:
    k: "{key}"
    v: "{value}"
  ok:
    status: 201
    body:
      done: true
read:
  method: GET
  path: /get/{key}
  ok:
    status: 200
    body:
      v: "{value}"
