topic: Discovery and reviews
cases:
- name: The versions of the core group are told
  steps: [{GET: /api, show: [/kind, /versions]}]
- name: A group and its versions are told
  steps:
  - {GET: /apis/apps}
  - {GET: /apis/batch}
  - {GET: /apis/apiregistration.k8s.io, show: [/name, /versions, /preferredVersion]}
- name: A group that does not exist is not told
  steps: [{GET: /apis/nothing.example.com}]
- name: The resources of a version that does not exist are not told
  steps: [{GET: /apis/apps/v9}]
- name: Health is told as a text
  steps: [{GET: /healthz}, {GET: /livez}, {GET: /readyz}]
- name: A path that nobody knows is not found
  steps: [{GET: /nonsense}]
- name: Whoever asks may do anything here
  steps:
  - {POST: /apis/authorization.k8s.io/v1/selfsubjectaccessreviews, body: {apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, spec: {resourceAttributes: {verb: get, resource: pods, namespace: default}}}, show: [/kind, /apiVersion, /spec, /status/allowed]}
- name: An unknown token is not authenticated, and a review has no table
  steps:
  - {POST: /apis/authentication.k8s.io/v1/tokenreviews, body: &review {apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: {token: x}}, show: [/kind, /status/authenticated]}
  - {POST: /apis/authentication.k8s.io/v1/tokenreviews, body: *review, accept: "application/json;as=Table;v=v1;g=meta.k8s.io", show: [/code, /reason]}
