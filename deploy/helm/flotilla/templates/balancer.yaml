{{- include "flotilla.completeValues" . -}}
{{- $fullname := include "flotilla.fullname" . }}
{{- $sentinel := .Values.balancer.redis.sentinel }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullname }}-balancer
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: balancer
spec:
  replicas: {{ int .Values.balancer.replicas }}
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: balancer
  template:
    metadata:
      labels:
        {{- include "flotilla.selector" . | nindent 8 }}
        app.kubernetes.io/component: balancer
      annotations:
        flotilla.dev/settings: {{ include "flotilla.settingsChecksum" . }}
        flotilla.dev/balancer-settings: {{ pick .Values.balancer "hostNames" "proxies" "jwt" "audit" "auditRequired" "eventLoops" | toYaml | sha256sum }}
        {{- with .Values.balancer.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "flotilla.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add 30 .Values.balancer.drainSeconds }}
      {{- with .Values.balancer.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "flotilla.podSecurity" . | nindent 8 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "flotilla.selector" . | nindent 20 }}
                    app.kubernetes.io/component: balancer
      {{- with .Values.node.topologyKey }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ . }}
          # A lost zone must not block a rollout.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "flotilla.selector" $ | nindent 14 }}
              app.kubernetes.io/component: balancer
          {{- if semverCompare ">=1.27-0" $.Capabilities.KubeVersion.Version }}
          # The pods that a rollout is about to remove do not count.
          matchLabelKeys: [pod-template-hash]
          {{- end }}
      {{- end }}
      {{- with .Values.balancer.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.balancer.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: balancer
          image: {{ include "flotilla.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [balancer, --cluster, /etc/flotilla/cluster.yaml]
          env:
            {{- if eq (include "flotilla.tlsSource" .) "none" }}
            - {name: FLOTILLA_SECRET_FILE, value: /etc/flotilla-secret/cluster.secret}
            {{- end }}
            {{- if eq (include "flotilla.tlsSource" .) "secret" }}
            # Commands in this pod use this certificate too: the Secret has no admin certificate.
            - {name: FLOTILLA_TLS_CERTIFICATE, value: /etc/flotilla-tls/balancer.crt}
            - {name: FLOTILLA_TLS_KEY, value: /etc/flotilla-tls/balancer.key}
            {{- end }}
            - name: FLOTILLA_LOG_LEVEL
              value: {{ .Values.balancer.logLevel }}
            - name: FLOTILLA_JAVA_OPTS
              value: {{ printf "-Dsun.net.inetaddr.ttl=2 %s" .Values.balancer.javaOptions | trim | quote }}
            {{- if $sentinel.enabled }}
            - name: FLOTILLA_BALANCER_REDIS_ADVERTISE
              value: "{{ include "flotilla.sentinelHost" . }}:{{ int .Values.balancer.redis.service.port }}"
            - name: FLOTILLA_BALANCER_REDIS_SENTINEL_LISTEN
              value: {{ include "flotilla.listen" (dict "root" . "port" 26379) | quote }}
            - name: FLOTILLA_BALANCER_REDIS_SENTINEL_ADVERTISE
              value: "{{ include "flotilla.sentinelHost" . }}:{{ int $sentinel.port }}"
            - name: FLOTILLA_BALANCER_SENTINEL_MASTERS
              value: {{ join "," $sentinel.masters | quote }}
            - name: FLOTILLA_BALANCER_SENTINEL_ANONYMOUS
              value: {{ $sentinel.anonymous | quote }}
            {{- end }}
            {{- with .Values.balancer.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            {{- if include "flotilla.etcd" . }}
            - {name: etcd, containerPort: 2379}
            {{- end }}
            {{- if .Values.balancer.redis.enabled }}
            - {name: redis, containerPort: 6379}
            {{- end }}
            {{- if .Values.balancer.redis.stale.enabled }}
            - {name: redis-stale, containerPort: 6380}
            {{- end }}
            {{- if $sentinel.enabled }}
            - {name: redis-sentinel, containerPort: 26379}
            {{- end }}
          {{- if .Values.balancer.drainSeconds }}
          lifecycle:
            # Serves requests until Kubernetes has removed the pod from the service.
            preStop:
              exec:
                command: [sleep, {{ .Values.balancer.drainSeconds | int | quote }}]
          {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Not /readyz: one group without a leader would cut off all others.
          readinessProbe:
            httpGet: {path: /reachz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            {{- toYaml .Values.balancer.resources | nindent 12 }}
          securityContext:
            {{- include "flotilla.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: logs, mountPath: /var/lib/flotilla}
            - {name: config, mountPath: /etc/flotilla, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if eq (include "flotilla.tlsSource" .) "none" }}
            - {name: secret, mountPath: /etc/flotilla-secret, readOnly: true}
            {{- end }}
            {{- if include "flotilla.tlsSecret" (dict "root" . "component" "balancer") }}
            - {name: tls, mountPath: /etc/flotilla-tls, readOnly: true}
            {{- end }}
      volumes:
        {{- if include "flotilla.tlsSecret" (dict "root" . "component" "balancer") }}
        - name: tls
          {{- include "flotilla.tlsVolume" (dict "root" . "component" "balancer" "holders" (list "balancer")) | nindent 10 }}
        {{- end }}
        - name: config
          configMap:
            name: {{ $fullname }}
        # Log files only, at most 192 MiB.
        - name: logs
          emptyDir:
            sizeLimit: 512Mi
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
        {{- if eq (include "flotilla.tlsSource" .) "none" }}
        {{- include "flotilla.secretVolume" . | nindent 8 }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $fullname }}-balancer
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: balancer
  {{- with .Values.balancer.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.balancer.service.type }}
  {{- with include "flotilla.trafficDistribution" . }}
  trafficDistribution: {{ . }}
  {{- end }}
  selector:
    {{- include "flotilla.selector" . | nindent 4 }}
    app.kubernetes.io/component: balancer
  ports:
    - {name: http, port: {{ int .Values.balancer.service.port }}, targetPort: http}
    {{- if include "flotilla.etcd" . }}
    - {name: etcd, port: 2379, targetPort: etcd}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $fullname }}-balancer
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: balancer
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: balancer
