# The handler panics for one object, and returns an error with markup for another.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reports}
spec:
  watch: {apiVersion: example.com/v1, kind: Report}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  retry: {maxAttempts: 1}
  parameters:
    root:
      ifNamed:
        revenue: {misbehave: panic}
        returns: {fail: {message: "the template has an unclosed tag: <img src=logo.png>", isFatal: true}}
---
apiVersion: example.com/v1
kind: Report
metadata: {namespace: shop, name: revenue}
---
apiVersion: example.com/v1
kind: Report
metadata: {namespace: shop, name: returns}
---
apiVersion: example.com/v1
kind: Report
metadata: {namespace: shop, name: inventory}
