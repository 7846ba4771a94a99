# Valid objects with the kinds and fields that the third-party manifests lack.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Delete}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      hostAliases: [{ip: 10.0.0.9, hostnames: [backup.example.org]}]
      dnsConfig: {nameservers: [10.0.0.10], searches: [example.org], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, operator: Equal, value: db, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchExpressions: [{key: app, operator: In, values: [db]}]}
      securityContext: {fsGroup: 999, fsGroupChangePolicy: OnRootMismatch, supplementalGroups: [4]}
      containers:
        - name: db
          image: db:17
          ports: [{name: sql, containerPort: 5432}]
          envFrom: [{secretRef: {name: db}}, {configMapRef: {name: db}, prefix: DB_}]
          env:
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          startupProbe: {exec: {command: [ready]}, failureThreshold: 30}
          lifecycle: {preStop: {httpGet: {port: 8008, path: /stop, scheme: HTTP}}}
          volumeMounts:
            - {name: data, mountPath: /data, subPath: db}
            - {name: config, mountPath: /etc/db, mountPropagation: None}
      volumes:
        - {name: config, configMap: {name: db, defaultMode: 420, items: [{key: conf, path: db.conf, mode: 384}]}}
        - {name: tls, secret: {secretName: tls, defaultMode: 416}}
        - {name: logs, hostPath: {path: /var/log, type: DirectoryOrCreate}}
        - {name: shared, nfs: {server: nfs.example.org, path: /shared}}
        - {name: cache, emptyDir: {medium: Memory, sizeLimit: 1Gi}}
        - name: identity
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 10Gi}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  schedule: 30 2 * * mon-fri
  timeZone: Europe/Berlin
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 2
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 2
      backoffLimit: 3
      ttlSecondsAfterFinished: 600
      podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]}
      template: {spec: {restartPolicy: Never, containers: [{name: backup, image: "backup:1"}]}}
---
apiVersion: v1
kind: Service
metadata: {name: edge}
spec:
  type: LoadBalancer
  selector: {app: edge}
  externalTrafficPolicy: Local
  internalTrafficPolicy: Cluster
  ipFamilyPolicy: SingleStack
  ipFamilies: [IPv4]
  loadBalancerSourceRanges: [10.0.0.0/8]
  sessionAffinity: ClientIP
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 600}}
  ports: [{name: https, port: 443, targetPort: 8443, nodePort: 30443, protocol: TCP, appProtocol: https}]
---
apiVersion: v1
kind: Service
metadata: {name: outside}
spec: {type: ExternalName, externalName: db.example.org}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  defaultBackend: {service: {name: fallback, port: {number: 80}}}
  tls: [{hosts: [shop.example.org], secretName: shop-tls}]
  rules:
    - host: shop.example.org
      http: {paths: [{path: /cart, pathType: Prefix, backend: {service: {name: cart, port: {name: http}}}}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  accessModes: [ReadWriteMany]
  storageClassName: shared
  volumeMode: Filesystem
  selector: {matchLabels: {tier: gold}}
  resources: {requests: {storage: 5Gi}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  persistentVolumeReclaimPolicy: Retain
  local: {path: /mnt/disk}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [one]}]}]}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Shop, plural: shops, singular: shop, shortNames: [sh], categories: [all]}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
      additionalPrinterColumns: [{name: Replicas, type: integer, format: int32, jsonPath: .spec.replicas, priority: 1}]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [replicas]
              x-kubernetes-validations: [{rule: self.replicas < 10, message: too many, reason: FieldValueInvalid, fieldPath: .replicas}]
              properties:
                replicas: {type: integer, minimum: 1, maximum: 9, default: 2}
                tier: {type: string, enum: [gold, silver], default: gold, maxLength: 8}
                host: {type: string, pattern: "^([a-z]+)"}
                labels: {type: object, additionalProperties: {type: string}, x-kubernetes-map-type: atomic}
                ports:
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items: {type: object, required: [name], properties: {name: {type: string}}}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
