end:
  config:
    basic/done: "yes"
  events: []
  objects: []
  secrets:
  - web
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - strategy: graph
    - config:
        put basic done: "yes"
      dependsOn:
      - read
      name: done
    - dependsOn:
      - record
      name: read
      secret: get web
    - body:
        a: 1
      dependsOn:
      - site
      extension: dns upsert example.org/web
      name: record
    - body: ""
      dependsOn:
      - password
      http: PUT https://api.example/sites/web
      name: site
    - name: password
      secret: create web
    - name: mail-password
      onError: CatchError
      secret: create mail
    - body: ""
      dependsOn:
      - mail-password
      http: PUT https://api.example/sites/mail
      name: mail-site
    - body:
        a: 2
      dependsOn:
      - mail-site
      extension: dns upsert example.org/mail
      name: mail-record
    - config:
        put basic mail-done: "yes"
      dependsOn:
      - mail-record
      name: mail-done
  - attempt: 1
    phase: next
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
