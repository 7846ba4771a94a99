effects:
- after start:
    Service default/a:
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - error: >-
        the AAAA record a.default.aws.example.com. belongs to someone else; delete it,
        or rename the Service
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - failed permanently: "RetryExceedLimit: still failing after 10 attempts: the AAAA record a.default.aws.example.com. belongs to someone else; delete it, or rename the Service"
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    Service default/b:
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - error: >-
        the A record b.default.google.example.com. belongs to someone else; delete it,
        or rename the Service
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - failed permanently: "RetryExceedLimit: still failing after 10 attempts: the A record b.default.google.example.com. belongs to someone else; delete it, or rename the Service"
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - error: the A record c.default belongs to someone else; delete it, or rename the Service
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - failed permanently: "RetryExceedLimit: still failing after 10 attempts: the A record c.default belongs to someone else; delete it, or rename the Service"
- after delete Service default/a:
    Service default/a:
    - GET endpoint://route53/rrset?name=a.default.aws.example.com.&maxitems=100
    - GET endpoint://route53/rrset?name=_owner.a.default.aws.example.com.&maxitems=100
    Service default/b:
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - error: >-
        the A record b.default.google.example.com. belongs to someone else; delete it,
        or rename the Service
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - error: the A record c.default belongs to someone else; delete it, or rename the Service
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
- after delete Service default/b:
    Service default/b:
    - GET endpoint://google/rrsets?name=b.default.google.example.com.
    - GET endpoint://google/rrsets?name=_owner.b.default.google.example.com.
    - "POST endpoint://google/changes":
        body: "{\"deletions\": [{\"name\": \"_owner.b.default.google.example.com.\", \"type\": \"TXT\", \"ttl\": 300, \"rrdatas\": [\"\\\"main-cluster/default/b A 192.0.2.1\\\"\", \"\\\"main-cluster/default/b A 192.0.2.2\\\"\"]}], \"additions\": []}"
        headers:
          configurator-repeatable: "true"
          content-type: application/json
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
    - error: the A record c.default belongs to someone else; delete it, or rename the Service
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
- after delete Service default/c:
    Service default/c:
    - GET endpoint://azure/A/c.default?api-version=2018-05-01
    - GET endpoint://azure/AAAA/c.default?api-version=2018-05-01
    - GET endpoint://azure/CNAME/c.default?api-version=2018-05-01
end:
  events:
  - AttemptFailed
  - RetryExceedLimitError
