apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sharedstorageclusters.db.example.org
spec:
  group: db.example.org
  scope: Namespaced
  names: {plural: sharedstorageclusters, singular: sharedstoragecluster, kind: SharedStorageCluster, shortNames: [ssc]}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Status, type: string, jsonPath: .status.clusterStatus}
        - {name: Class, type: string, jsonPath: .status.classInfo.className}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A database cluster on shared storage.
          required: [spec]
          properties:
            spec:
              type: object
              description: The desired state.
              required: [classInfo, version, roReplicas, storage]
              properties:
                classInfo:
                  type: object
                  description: The size of the Pods.
                  required: [className]
                  properties:
                    className: {type: string, minLength: 1, maxLength: 63, description: A class from the Configurator's parameters.}
                version: {type: string, minLength: 1, maxLength: 63, description: "The version of the database, such as 2.1.0."}
                roReplicas: {type: integer, minimum: 0, maximum: 15, description: The number of read-only Pods.}
                storage:
                  type: object
                  description: The storage capacity. It can only grow.
                  required: [size]
                  properties:
                    size: {type: string, pattern: "^[1-9][0-9]{0,9}(Mi|Gi|Ti)$"}
            status:
              type: object
              description: The observed state.
              properties:
                clusterStatus: {type: string, description: "Init, Running, Interrupt, or the operation in progress."}
                classInfo:
                  type: object
                  properties:
                    className: {type: string}
                version: {type: string}
                roReplicas: {type: integer}
                storage:
                  type: object
                  properties:
                    size: {type: string}
                endpoints:
                  type: object
                  description: The endpoints of the cluster.
                  properties:
                    rw: {type: string}
                    ro: {type: string}
                state:
                  type: object
                  description: The state of the steps of each phase.
                  x-kubernetes-preserve-unknown-fields: true
                memento: {type: string, description: The sealed internal state of the host.}
