apiVersion: v1
kind: ServiceAccount
metadata:
  name: configurator
# The Deployment requests the token explicitly. Other Pods that use this account do not get it.
automountServiceAccountToken: false
