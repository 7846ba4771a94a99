# The third-party manifests that the host applies again although they are unchanged.
- Prometheus k8s # `enableFeatures` is an empty set, which the managed fields do not show.
