apiVersion: v2
name: configurator
description: Runs Wasm handlers that turn cluster objects into configuration, secrets and further objects
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0"
