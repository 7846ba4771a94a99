description: A handler runs commands, reads logs, asks for a review, follows a link and discovers the API
configurator: ../workload.yaml
manifests: [../objects.yaml]
exec:
  - {command: [dump, a b, é], stdout: "rows é", times: 1}
  - {command: [load], container: main, stdin: "rows é", exitCode: 3, stderr: né, times: 1}
logs:
  - {container: main, previous: true, log: "a\nb\nc\n"}
  - {log: ready}
reviews:
  - {kind: LocalSubjectAccessReview, spec: {user: ada}, status: {allowed: true}}
http:
  - {method: GET, url: "*/1", headers: {link: '</v1/0>; title="a, b; rel=next"; rel=prev, <https://api.example/v1/2?a=b,c>; rel="last next"'}}
  - {method: GET, url: "*/2?a=b,c", status: 204}
