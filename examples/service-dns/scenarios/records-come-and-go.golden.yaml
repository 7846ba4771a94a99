effects:
- after start:
    Service default/a:
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - "POST endpoint://route53/rrset/":
        body: >-
          <ChangeResourceRecordSetsRequest
          xmlns="https://route53.amazonaws.com/doc/2013-04-01/"><ChangeBatch><Changes><Change><Action>CREATE</Action><ResourceRecordSet><Name>a.default.aws.example.com.</Name><Type>CNAME</Type><TTL>300</TTL><ResourceRecords><ResourceRecord><Value>lb.example.net.</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></Change><Change><Action>CREATE</Action><ResourceRecordSet><Name>_owner.a.default.aws.example.com.</Name><Type>TXT</Type><TTL>300</TTL><ResourceRecords><ResourceRecord><Value>"main-cluster/default/a CNAME lb.example.net."</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></Change></Changes></ChangeBatch></ChangeResourceRecordSetsRequest>
        headers:
          configurator-repeatable: "true"
          content-type: text/xml
    Service default/b:
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - "POST endpoint://google/changes":
        body: "{\"deletions\": [], \"additions\": [{\"name\": \"b.default.google.example.com.\", \"type\": \"A\", \"ttl\": 300, \"rrdatas\": [\"192.0.2.1\"]}, {\"name\": \"_owner.b.default.google.example.com.\", \"type\": \"TXT\", \"ttl\": 300, \"rrdatas\": [\"\\\"main-cluster/default/b A 192.0.2.1\\\"\"]}]}"
        headers:
          configurator-repeatable: "true"
          content-type: application/json
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - "PUT endpoint://azure/A/c.default?api-version=2018-05-01":
        body: "{\"properties\": {\"TTL\": 300, \"metadata\": {\"owner\": \"main-cluster/default/c 192.0.2.2\"}, \"ARecords\": [{\"ipv4Address\": \"192.0.2.2\"}]}}"
        headers:
          content-type: application/json
          if-none-match: "*"
- after delete Service default/a:
    Service default/a:
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - "POST endpoint://route53/rrset/, changed":
        .body: >-
          <ChangeResourceRecordSetsRequest
          xmlns="https://route53.amazonaws.com/doc/2013-04-01/"><ChangeBatch><Changes><Change><Action>DELETE</Action><ResourceRecordSet><Name>a.default.aws.example.com.</Name><Type>CNAME</Type><TTL>300</TTL><ResourceRecords><ResourceRecord><Value>lb.example.net.</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></Change><Change><Action>DELETE</Action><ResourceRecordSet><Name>_owner.a.default.aws.example.com.</Name><Type>TXT</Type><TTL>300</TTL><ResourceRecords><ResourceRecord><Value>"main-cluster/default/a CNAME lb.example.net."</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></Change></Changes></ChangeBatch></ChangeResourceRecordSetsRequest>
- after delete Service default/b:
    Service default/b:
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - "POST endpoint://google/changes, changed":
        .body: "{\"deletions\": [{\"name\": \"b.default.google.example.com.\", \"type\": \"A\", \"ttl\": 300, \"rrdatas\": [\"192.0.2.1\"]}, {\"name\": \"_owner.b.default.google.example.com.\", \"type\": \"TXT\", \"ttl\": 300, \"rrdatas\": [\"\\\"main-cluster/default/b A 192.0.2.1\\\"\"]}], \"additions\": []}"
- after delete Service default/c:
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - "DELETE endpoint://azure/A/c.default?api-version=2018-05-01":
        headers:
          if-match: "7"
end: {}
