description: A record that someone else has made or changed is neither changed nor deleted
objects:
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: a, labels: {example.com/dns: route53}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: b, labels: {example.com/dns: google}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: c, labels: {example.com/dns: azure}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}
http:
  - method: GET
    url: "endpoint://route53/*"
    body: <R><ResourceRecordSet><Name>a.default.aws.example.com.</Name><Type>AAAA</Type><TTL>300</TTL><Value>2001:db8::7</Value></ResourceRecordSet></R>
  - method: GET
    url: "endpoint://google/*"
    body: |
      {"rrsets": [{"name": "b.default.google.example.com.", "type": "A", "ttl": 300, "rrdatas": ["192.0.2.1"]},
                  {"name": "_owner.b.default.google.example.com.", "type": "TXT", "ttl": 300, "rrdatas": ["\"main-cluster/default/b A 192.0.2.1\"", "\"main-cluster/default/b A 192.0.2.2\""]}]}
  - {method: GET, url: "endpoint://azure/A/*", body: '{"etag": "7", "properties": {"metadata": {"owner": "main-cluster/default/c 192.0.2.1"}, "ARecords": [{"ipv4Address": "192.0.2.9"}]}}'}
  - {method: GET, url: "endpoint://azure/*", status: 404}
  # The cleanup removes only its own TXT record.
  - {method: POST, url: "endpoint://google/changes", times: 1}
steps:
  - expect: {failures: [default/a, default/b, default/c]}
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: a}
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: b}
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: c}
expect:
  absent:
    - {apiVersion: v1, kind: Service, namespace: default, name: a}
    - {apiVersion: v1, kind: Service, namespace: default, name: b}
    - {apiVersion: v1, kind: Service, namespace: default, name: c}
