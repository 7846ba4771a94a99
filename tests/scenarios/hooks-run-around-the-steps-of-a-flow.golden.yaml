end:
  config:
    basic/audit-bad: "outputs: disk=7"
    basic/audit-good: "outputs: disk=7"
    basic/disk-bad: ready
    basic/disk-good: ready
    basic/pod-good: >-
      size=3
      [{"body":null,"error":null,"name":"disk","objects":["{\"key\":\"basic/disk-good\"}"],"status":null}]
  events:
  - "FlowCompleted: the flow create is done"
  - "FlowFailed: the flow create was aborted: no quota"
  - "FlowStarted: the flow create has started"
  - "PhaseEntered: Creating → Interrupted"
  - "PhaseEntered: Creating → Running"
  - "PhaseEntered: the object starts in Creating"
  - "StepEnded: Creating/pod failed permanently: no quota"
  objects:
  - metadata:
      labels:
        handled: "yes"
      name: bad
      namespace: default
  - metadata:
      labels:
        handled: "yes"
      name: good
      namespace: default
  secrets: []
runs:
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:onStart
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: "
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:beforeStep:disk
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: "
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/disk
    output: 7
    passes:
      size: 3
    phase: Creating
    requests:
    - config:
        put basic disk-good: ready
      name: disk
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:afterStep:disk
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:beforeStep:pod
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/pod
    phase: Creating
    requests:
    - config:
        put basic pod-good: >-
          size=3
          [{"body":null,"error":null,"name":"disk","objects":["{\"key\":\"basic/disk-good\"}"],"status":null}]
      name: pod
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:afterStep:pod
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:onEnd
    phase: Creating
    requests:
    - config:
        put basic audit-good: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/good
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:onStart
    phase: Creating
    requests:
    - config:
        put basic audit-bad: "outputs: "
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:beforeStep:disk
    phase: Creating
    requests:
    - config:
        put basic audit-bad: "outputs: "
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/disk
    output: 7
    passes:
      size: 3
    phase: Creating
    requests:
    - config:
        put basic disk-bad: ready
      name: disk
  ends:
  - succeeded
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:afterStep:disk
    phase: Creating
    requests:
    - config:
        put basic audit-bad: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:beforeStep:pod
    phase: Creating
    requests:
    - config:
        put basic audit-bad: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    fault: "the handler returned an error: no quota"
    node: Creating/pod
    phase: Creating
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: phase \"Creating/pod\": the handler returned an error: no quota"
  objects:
  - Added default/bad
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/hook:onFailure
    phase: Creating
    requests:
    - config:
        put basic audit-bad: "outputs: disk=7"
      name: audit
  ends:
  - succeeded
  objects:
  - Added default/bad
