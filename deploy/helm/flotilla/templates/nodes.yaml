{{- include "flotilla.completeValues" . -}}
{{- $root := . }}
{{- $fullname := include "flotilla.fullname" . }}
{{- range $nodes := include "flotilla.sets" . | fromJsonArray }}
{{- $set := $nodes.name }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set }}
  labels:
    {{- include "flotilla.labels" $root | nindent 4 }}
    app.kubernetes.io/component: node
    {{ $nodes.label }}
spec:
  serviceName: {{ $set }}
  replicas: {{ int $nodes.pods }}
  # Start pods in parallel: a new group needs all its initial members to become ready.
  podManagementPolicy: Parallel
  # The controller's own rollout ignores the budget, other StatefulSets and pods that are down; see rollout.sh.
  updateStrategy:
    type: {{ $root.Values.node.updateStrategy }}
  # How long a pod must be ready before the next one stops.
  minReadySeconds: 10
  revisionHistoryLimit: 5
  # Data is kept until the PVCs are deleted manually.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "flotilla.selector" $root | nindent 6 }}
      app.kubernetes.io/component: node
      {{ $nodes.label }}
  template:
    metadata:
      # Selector labels only, so a new chart version alone restarts nothing.
      labels:
        {{- include "flotilla.selector" $root | nindent 8 }}
        app.kubernetes.io/component: node
        {{ $nodes.label }}
      annotations:
        flotilla.dev/settings: {{ include "flotilla.settingsChecksum" $root }}
        {{- with $root.Values.node.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "flotilla.serviceAccount" $root }}
      automountServiceAccountToken: false
      # Kubernetes would set FLOTILLA_… variables, which override the cluster file.
      enableServiceLinks: false
      # On SIGTERM a node transfers its leaderships, answers requests in flight, flushes and ends. No preStop hook needed.
      terminationGracePeriodSeconds: {{ int $root.Values.node.terminationGracePeriodSeconds }}
      {{- with $root.Values.node.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $root.Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "flotilla.podSecurity" $root | nindent 8 }}
      affinity:
        podAntiAffinity:
          {{- /* A group has one member in a zone, so the pods of a pool may share a machine. */}}
          {{- if and (eq $root.Values.node.antiAffinity "required") (not $nodes.pool) }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "flotilla.selector" $root | nindent 18 }}
                  app.kubernetes.io/component: node
                  {{ $nodes.label }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "flotilla.selector" $root | nindent 20 }}
                    app.kubernetes.io/component: node
                    {{ $nodes.label }}
          {{- end }}
      {{- with $root.Values.node.topologyKey }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: {{ if $nodes.pool }}ScheduleAnyway{{ else }}{{ include "flotilla.spreadOfSet" (dict "root" $root "name" $set) }}{{ end }}
          labelSelector:
            matchLabels:
              {{- include "flotilla.selector" $root | nindent 14 }}
              app.kubernetes.io/component: node
              {{ $nodes.label }}
      {{- end }}
      {{- $selector := deepCopy $root.Values.node.nodeSelector }}
      {{- if and $nodes.pool $root.Values.node.topologyKey }}
      {{- $_ := set $selector $root.Values.node.topologyKey $nodes.pool.zone }}
      {{- end }}
      {{- with $selector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $root.Values.node.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: node
          image: {{ include "flotilla.image" $root | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          # The start script adds the node's name.
          args: [node, --cluster, /etc/flotilla/cluster.yaml]
          env:
            {{- if eq (include "flotilla.tlsSource" $root) "none" }}
            - {name: FLOTILLA_SECRET_FILE, value: /etc/flotilla-secret/cluster.secret}
            {{- end }}
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NUMBER_BASE
              value: {{ mul (int $nodes.id) 100 | quote }}
            {{- with $nodes.pool }}
            # The cluster file does not name these nodes. They register themselves.
            - name: FLOTILLA_NODE_GRPC
              value: "$(POD_NAME).{{ $set }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}:7001"
            - name: FLOTILLA_NODE_LISTEN
              value: {{ $root.Values.listen | quote }}
            - name: FLOTILLA_NODE_ZONE
              value: {{ .zone | quote }}
            {{- else }}
            # The rules for machines and evictions hold within this StatefulSet, so its replicas stay in it.
            - name: FLOTILLA_PLACEMENT_NODE_SET
              value: {{ $set | quote }}
            {{- if $root.Values.node.zoneFromLabel }}
            - name: FLOTILLA_NODE_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: "metadata.labels['{{ required "node.zoneFromLabel needs a node.topologyKey" $root.Values.node.topologyKey }}']"
            {{- end }}
            {{- end }}
            - name: FLOTILLA_LOG_LEVEL
              value: {{ $root.Values.node.logLevel }}
            # A restarted pod has another address. Java caches addresses for 30 s by default.
            - name: FLOTILLA_JAVA_OPTS
              value: {{ printf "-Dsun.net.inetaddr.ttl=2 %s" $root.Values.node.javaOptions | trim | quote }}
          ports:
            - {name: grpc, containerPort: 7001}
            - {name: http, containerPort: 8081}
          # A node answers once its log is recovered.
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ max 1 (div (int $root.Values.node.startupSeconds) 5) }}
          # Detects hung processes; a node exits if its disk fails. Two minutes, so that a slow network or disk does
          # not restart all members at once.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          # Ready: every replica runs, knows a leader and has caught up. Rollouts and evictions wait for it. DNS does not,
          # see publishNotReadyAddresses.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            {{- toYaml $root.Values.node.resources | nindent 12 }}
          securityContext:
            {{- include "flotilla.containerSecurity" $root | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/flotilla}
            - {name: config, mountPath: /etc/flotilla, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if eq (include "flotilla.tlsSource" $root) "none" }}
            - {name: secret, mountPath: /etc/flotilla-secret, readOnly: true}
            {{- end }}
            {{- if include "flotilla.tlsSecret" (dict "root" $root "component" "node") }}
            - {name: tls, mountPath: /etc/flotilla-tls, readOnly: true}
            {{- end }}
      volumes:
        {{- if include "flotilla.tlsSecret" (dict "root" $root "component" "node") }}
        {{- $holders := list }}
        {{- range $ordinal := until (int $nodes.pods) }}
        {{- $holders = append $holders (printf "n%d" (add (mul (int $nodes.id) 100) 1 $ordinal)) }}
        {{- end }}
        - name: tls
          {{- include "flotilla.tlsVolume" (dict "root" $root "component" "node" "holders" $holders) | nindent 10 }}
        {{- end }}
        - name: config
          configMap:
            name: {{ $fullname }}
        # The JVM unpacks native libraries here.
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
        {{- if eq (include "flotilla.tlsSource" $root) "none" }}
        {{- include "flotilla.secretVolume" $root | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "flotilla.selector" $root | nindent 10 }}
          app.kubernetes.io/component: node
          {{ $nodes.label }}
        {{- with $root.Values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: [{{ $root.Values.persistence.accessMode }}]
        {{- with $root.Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $root.Values.persistence.size }}
---
# Gives each pod a stable name: <pod>.<set>.<namespace>.svc.<domain>.
apiVersion: v1
kind: Service
metadata:
  name: {{ $set }}
  labels:
    {{- include "flotilla.labels" $root | nindent 4 }}
    app.kubernetes.io/component: node
    {{ $nodes.label }}
spec:
  clusterIP: None
  # Pods of a group without a leader are not ready, but must find each other to elect one.
  publishNotReadyAddresses: true
  selector:
    {{- include "flotilla.selector" $root | nindent 4 }}
    app.kubernetes.io/component: node
    {{ $nodes.label }}
  ports:
    - {name: grpc, port: 7001, targetPort: grpc}
    - {name: http, port: 8081, targetPort: http}
{{- end }}
---
# One budget for all nodes: a group may have its members in any of the StatefulSets, and two of three are its quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $fullname }}-nodes
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
