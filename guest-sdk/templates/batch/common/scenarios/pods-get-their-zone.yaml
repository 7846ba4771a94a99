description: Pods get the zone of their Node, and a Pod on a missing Node is skipped
objects:
  - {apiVersion: v1, kind: Node, metadata: {name: worker-1, labels: {topology.kubernetes.io/zone: north}}}
  - {apiVersion: v1, kind: Pod, metadata: {namespace: default, name: api}, spec: {nodeName: worker-1, containers: [{name: api, image: "api:1"}]}}
  - {apiVersion: v1, kind: Pod, metadata: {namespace: default, name: job}, spec: {nodeName: worker-2, containers: [{name: job, image: "job:1"}]}}
  - {apiVersion: v1, kind: Pod, metadata: {namespace: default, name: web}, spec: {nodeName: worker-1, containers: [{name: web, image: "web:1"}]}}
expect:
  objects:
    - {apiVersion: v1, kind: Pod, metadata: {namespace: default, name: api, labels: {example.org/zone: north}}}
    - {apiVersion: v1, kind: Pod, metadata: {namespace: default, name: web, labels: {example.org/zone: north}}}
