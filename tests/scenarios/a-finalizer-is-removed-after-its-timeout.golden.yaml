end:
  config:
    basic/made-web: "1"
  events:
  - "AttemptFailed: the host retries after ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  - "DeletionTimedOut: the deletion phases did not end within deletion.timeout; the host releases the object"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: "1"
      name: made
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 2
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 3
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 4
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 5
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 6
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 7
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 8
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 9
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 10
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
- calls:
  - attempt: 11
    fault: "the handler returned an error: the other side does not answer"
    phase: clean
  chain: deletion
  ends:
  - "restarted: ResourceGeneric: phase \"clean\": the handler returned an error: the other side does not answer"
  objects:
  - Deleted default/web
