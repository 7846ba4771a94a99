apiVersion: example.com/v1
kind: Account
metadata: {name: ada, namespace: default}
spec: {role: reader}
