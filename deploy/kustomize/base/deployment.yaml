apiVersion: apps/v1
kind: Deployment
metadata:
  name: configurator
spec:
  replicas: 2
  template:
    spec:
      serviceAccountName: configurator
      automountServiceAccountToken: true
      enableServiceLinks: false
      # Runs get 30 s to end (grace_seconds). The host writes statuses after that.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Keeps the host's private files private in a volume that outlives the Pod.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: configurator
      containers:
        - name: configurator
          image: configurator:0.6.0
          args:
            - run
          env:
            - name: CONFIGURATOR_CONFIG
              value: /config/config.toml
          ports:
            - name: metrics
              containerPort: 9090
          # The host compiles modules when it first starts.
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: config
              mountPath: /config
              readOnly: true
            - name: modules
              mountPath: /modules
              readOnly: true
            - name: etcd
              mountPath: /etcd
              readOnly: true
            - name: cache
              mountPath: /cache
      volumes:
        - name: config
          configMap:
            name: configurator
        # kubectl create configmap configurator-modules --from-file=pod_config.wasm
        - name: modules
          configMap:
            name: configurator-modules
        # The etcd client certificate, as cert-manager writes it.
        - name: etcd
          secret:
            secretName: configurator-etcd
        - name: cache
          emptyDir:
            # 1Gi of compiled modules, 1Gi of copies, and space for temporary files.
            sizeLimit: 2560Mi
