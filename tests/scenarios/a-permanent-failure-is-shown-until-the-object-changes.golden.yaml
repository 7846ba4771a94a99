end:
  config: {}
  events:
  - "AttemptFailed: the host retries after ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  - "RetryExceedLimitError: RetryExceedLimit: still failing after 3 attempts: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Added default/web
- calls:
  - attempt: 2
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Added default/web
- calls:
  - attempt: 3
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "failed permanently at attempt 3: RetryExceedLimit: still failing after 3 attempts: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Added default/web
- calls:
  - attempt: 1
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Resync default/web
- calls:
  - attempt: 2
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Modified default/web
- calls:
  - attempt: 2
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Modified default/web
- calls:
  - attempt: 3
    fault: "the handler returned an error: the level is not to be had"
    phase: root
  ends:
  - "failed permanently at attempt 3: RetryExceedLimit: still failing after 3 attempts: ResourceGeneric: phase \"root\": the handler returned an error: the level is not to be had"
  objects:
  - Modified default/web
