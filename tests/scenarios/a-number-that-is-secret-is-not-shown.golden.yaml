end:
  config: {}
  events:
  - "StatusRedacted: the status contained the value of a secret, which the host replaced with [redacted]; leave the value out, or keep it outside the secret"
  objects: []
  secrets:
  - door
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - name: pin
      secret: get door
  - attempt: 1
    phase: next
    requests: []
    statuses:
    - level: 3
      note: the pin is [redacted]
      pin: "[redacted]"
  ends:
  - succeeded
  objects:
  - Added default/door
