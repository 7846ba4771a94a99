# A flow waits for an approval.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: upgrades}
spec:
  watch: {apiVersion: example.com/v1, kind: Upgrade}
  module: {file: scripted.wasm}
  machine:
    phases:
      - name: Checking
        view: CheckList
        onDone: Upgrading
        onError: Interrupted
        parallel:
          - name: data
            description: Data
            parallel:
              - {name: backup, handler: root, description: The last backup is less than a day old}
              - {name: replication, handler: root, description: The replicas have caught up}
          - name: capacity
            description: Capacity
            parallel: [{name: disk, handler: root, description: The volumes have room for a copy}]
      - {name: Upgrading, flow: upgrade, onDone: Succeeded, onError: Interrupted}
      - {name: Interrupted, stable: true}
      - {name: Succeeded, terminal: true}
    flows:
      upgrade:
        serial:
          - {name: snapshot, handler: root, description: Take a snapshot}
          - name: replicas
            handler: root
            description: Upgrade the replicas
            view: ObjectDetail
            parameters:
              script: {details: {objects: {replica-1: upgraded, replica-2: upgraded}}}
          - name: confirm
            handler: root
            description: Confirm the switchover
            parameters:
              scripts: [{wait: {signals: [approved]}, progress: [50, The switchover closes all connections]}, {}]
          - {name: switchover, handler: root, description: Promote a replica}
---
apiVersion: example.com/v1
kind: Upgrade
metadata: {namespace: shop, name: catalog}
---
apiVersion: example.com/v1
kind: Upgrade
metadata: {namespace: shop, name: reviews}
