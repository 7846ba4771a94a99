# The third-party manifests that the host applies again although they are unchanged.
[]
