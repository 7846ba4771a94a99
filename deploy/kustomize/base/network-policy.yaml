apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: configurator
spec:
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: metrics
  egress:
    # No selector matches a resolver on the node or of the cloud.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: openshift-dns
      ports:
        - port: 5353
          protocol: UDP
        - port: 5353
          protocol: TCP
    # The Kubernetes API, etcd and Vault. The rule has no selector, because a Pod selector cannot match the Kubernetes API.
    - ports:
        - port: 443
        - port: 6443
        - port: 2379
        - port: 8200
