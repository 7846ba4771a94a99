apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ (dict "annotations" .Values.deploymentAnnotations)) | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  {{- range $field, $value := pick .Values "revisionHistoryLimit" "minReadySeconds" }}
  {{- if not (kindIs "invalid" $value) }}
  {{ $field }}: {{ int $value }}
  {{- end }}
  {{- end }}
  {{- $isSharded := and .Values.shards (not (.Values.persistence).enabled) }}
  {{- if and .Values.strategy (not $isSharded) }}
  {{- fail "without shards, only one host may run at a time; remove strategy" }}
  {{- else if .Values.strategy }}
  strategy:
    {{- toYaml .Values.strategy | nindent 4 }}
  {{- else if or (include "configurator.clusterStore" .) .Values.hostNetwork (not $isSharded) }}
  {{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "configurator.name" .) }}
  strategy:
    {{- if or (and $isSharded .Values.hostNetwork) (not (include "configurator.clusterStore" .)) }}
    # An additional Pod may find no node whose ports are free. Without shards, it would process the same objects.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
    {{- else if $isSharded }}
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
      {{- /* The host reads its settings and its policy only when it starts. */}}
      {{- $checksum := dict "checksum/config" (print (include "configurator.settings" .) (toYaml .Values.policy) | sha256sum) }}
      {{- $own := dict "labels" .Values.podLabels "annotations" .Values.podAnnotations }}
      {{- include "configurator.metadata" (list $ (dict "annotations" $checksum) $own) | nindent 6 }}
    spec:
      {{- $pod := pick .Values "priorityClassName" "runtimeClassName" "schedulerName" "hostNetwork" "hostAliases" "dnsPolicy" "dnsConfig" }}
      {{- if and .Values.hostNetwork (not .Values.dnsPolicy) }}
      {{- $_ := set $pod "dnsPolicy" "ClusterFirstWithHostNet" }}
      {{- end }}
      {{- range $field, $value := $pod }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $defaults := dict "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway" }}
        {{- if not (hasKey . "labelSelector") }}
        {{- $_ := set $defaults "labelSelector" (dict "matchLabels" (include "configurator.selector" $ | fromYaml)) }}
        {{- end }}
        {{- mergeOverwrite $defaults . | list | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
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
          {{- $version := empty .Values.image.digest | ternary (print ":" (.Values.image.tag | default .Chart.AppVersion)) (print "@" .Values.image.digest) }}
          image: {{ print .Values.image.repository $version | quote }}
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
            {{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
            {{- mergeOverwrite $restricted (.Values.securityContext | default dict) | toYaml | nindent 12 }}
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
