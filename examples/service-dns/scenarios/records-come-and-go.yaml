description: Each provider gets a record for a Service, and loses it with the Service
objects:
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: a, labels: {example.com/dns: route53}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{hostname: lb.example.net}]}}}
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: b, labels: {example.com/dns: google}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}
  - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: c, labels: {example.com/dns: azure}}, spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.2}]}}}
http:
  - {method: GET, url: "endpoint://route53/*", body: "<R/>", times: 2}
  - method: GET
    url: "endpoint://route53/*"
    body: |
      <R><ResourceRecordSet><Name>a.default.aws.example.com.</Name><Type>CNAME</Type><TTL>300</TTL><Value>lb.example.net.</Value></ResourceRecordSet>
      <ResourceRecordSet><Name>_owner.a.default.aws.example.com.</Name><Type>TXT</Type><TTL>300</TTL><Value>"main-cluster/default/a CNAME lb.example.net."</Value></ResourceRecordSet></R>
  - {method: GET, url: "endpoint://google/*", body: "{}", times: 2}
  - method: GET
    url: "endpoint://google/*"
    body: |
      {"rrsets": [{"name": "b.default.google.example.com.", "type": "A", "ttl": 300, "rrdatas": ["192.0.2.1"]},
                  {"name": "b.default.google.example.com.", "type": "AAAA", "ttl": 60, "rrdatas": ["2001:db8::7"]},
                  {"name": "_owner.b.default.google.example.com.", "type": "TXT", "ttl": 300, "rrdatas": ["\"main-cluster/default/b A 192.0.2.1\""]}]}
  - {method: GET, url: "endpoint://azure/A/*", status: 404, times: 1}
  - {method: GET, url: "endpoint://azure/A/*", body: '{"etag": "7", "properties": {"metadata": {"owner": "main-cluster/default/c 192.0.2.2"}, "ARecords": [{"ipv4Address": "192.0.2.2"}]}}'}
  - {method: GET, url: "endpoint://azure/*", status: 404}
  - {url: "endpoint://*"}
steps:
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: a}
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: b}
  - delete: {apiVersion: v1, kind: Service, namespace: default, name: c}
expect:
  objects: [{apiVersion: v1, kind: Service, metadata: {namespace: default, labels: {example.com/dns: azure}}, count: 0}]
