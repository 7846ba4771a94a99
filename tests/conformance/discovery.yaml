topic: Discovery and reviews
cases:
- name: Discovery lists the versions of the core group
  steps: [{GET: /api, show: [/kind, /versions]}]
- name: Discovery returns a group and its versions
  steps:
  - {GET: /apis/apps}
  - {GET: /apis/batch}
  - {GET: /apis/apiregistration.k8s.io, show: [/name, /versions, /preferredVersion]}
- name: Discovery does not return an unknown group
  steps: [{GET: /apis/nothing.example.com}]
- name: Discovery returns no resources for an unknown version
  steps: [{GET: /apis/apps/v9}]
- name: Health is reported as plain text
  steps: [{GET: /healthz}, {GET: /livez}, {GET: /readyz}]
- name: An unknown path is not found
  steps: [{GET: /nonsense}]
- name: An access review allows the caller everything
  steps:
  - {POST: /apis/authorization.k8s.io/v1/selfsubjectaccessreviews, body: {apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, spec: {resourceAttributes: {verb: get, resource: pods, namespace: default}}}, show: [/kind, /apiVersion, /spec, /status/allowed]}
- name: A TokenReview does not authenticate an unknown token, and cannot be returned as a table
  steps:
  - {POST: /apis/authentication.k8s.io/v1/tokenreviews, body: &review {apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: {token: x}}, show: [/kind, /status/authenticated]}
  - {POST: /apis/authentication.k8s.io/v1/tokenreviews, body: *review, accept: "application/json;as=Table;v=v1;g=meta.k8s.io", show: [/code, /reason]}
