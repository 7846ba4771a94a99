apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "configurator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  {{- if include "configurator.clusterStore" . }}
  {{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "configurator.name" .) }}
  strategy:
    {{- if and .Values.shards (not (.Values.persistence).enabled) }}
    # These are the defaults. Helm must own the fields to remove them when it switches to Recreate.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 25%
    {{- else if and (dig "spec" "strategy" "rollingUpdate" "" $installed) (not (contains "f:maxSurge" (toJson $installed))) }}
    # Helm does not own the fields yet, so only the next upgrade can switch to Recreate.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 100%
    {{- else }}
    # Without shards, only one host may run at a time.
    type: Recreate
    {{- end }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "configurator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "configurator.labels" . | nindent 8 }}
      annotations:
        # The host reads its settings and its policy only when it starts.
        checksum/config: {{ print (include "configurator.settings" .) (toYaml .Values.policy) | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- include "configurator.strings" . | trim | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "configurator.serviceAccount" . | quote }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      # Statuses are written after the runs have ended.
      terminationGracePeriodSeconds: {{ add (.Values.settings.grace_seconds | default 30) (empty (.Values.webhooks).enabled | ternary 10 20) }}
      securityContext:
        {{- /* OnRootMismatch keeps the host's private files private on a persistent volume. */}}
        {{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
        {{- /* With --reuse-values, the values of an older chart lack this key. */}}
        {{- $ids := dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 }}
        {{- range $key, $value := hasKey .Values "podSecurityContext" | ternary .Values.podSecurityContext $ids }}
        {{- $_ := set $context $key $value }}
        {{- end }}
        {{- toYaml $context | nindent 8 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- include "configurator.strings" . | trim | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "configurator.selector" . | nindent 20 }}
        {{- end }}
      containers:
        - name: configurator
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
          env:
            - name: CONFIGURATOR_CONFIG
              value: /config/config.toml
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: metrics
              containerPort: {{ .Values.metrics.port }}
            {{- if (.Values.webhooks).enabled }}
            - name: webhooks
              containerPort: {{ .Values.webhooks.port | default 9443 }}
          # The API server calls this Pod until it has left the Service.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
            {{- end }}
          # Modules are compiled at the first start.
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
              {{- /* /readyz waits for runs, which may need the Service of the webhooks. */}}
              path: /readyz{{ if (.Values.webhooks).enabled }}/webhooks{{ end }}
              port: metrics
            periodSeconds: 5
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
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
            {{- if .Values.etcd.tlsSecret }}
            - name: etcd
              mountPath: /etcd
              readOnly: true
            {{- end }}
            - name: cache
              mountPath: /cache
            {{- if (.Values.persistence).enabled }}
            - name: data
              mountPath: /data
            {{- end }}
            {{- if (.Values.recordings).volume }}
            - name: recordings
              mountPath: /recordings
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "configurator.name" . | quote }}
        - name: modules
          {{- if .Values.modules.volume }}
          {{- toYaml .Values.modules.volume | nindent 10 }}
          {{- else }}
          configMap:
            name: {{ .Values.modules.configMap | quote }}
            optional: true
          {{- end }}
        {{- with .Values.etcd.tlsSecret }}
        - name: etcd
          secret:
            secretName: {{ . | quote }}
        {{- end }}
        - name: cache
          {{- if .Values.cache.volume }}
          {{- toYaml .Values.cache.volume | nindent 10 }}
          {{- else }}
          # 1Gi of compiled modules, 1Gi of copies, and temporary files.
          emptyDir:
            sizeLimit: 2560Mi
          {{- end }}
        {{- if (.Values.persistence).enabled }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Values.persistence.existingClaim | default (include "configurator.name" .) | quote }}
        {{- end }}
        {{- with (.Values.recordings).volume }}
        - name: recordings
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
