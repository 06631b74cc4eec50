{{- if .Values.backup.enabled }}
{{- $fullname := include "flotilla.fullname" . }}
{{- $backup := .Values.backup }}
{{- $tls := include "flotilla.tlsSecret" (dict "root" . "component" "backup") }}
{{- if eq (empty $backup.target) (empty $backup.targetClaim) }}
{{- fail "backup: set either target or targetClaim" }}
{{- end }}
{{- if $backup.target }}
{{- if eq (empty $backup.keySecret) (not $backup.noEncryption) }}
{{- fail "backup: S3 needs either keySecret or noEncryption" }}
{{- end }}
{{- if not (or $backup.s3.region $backup.s3.endpoint) }}
{{- fail "backup.s3: set region or endpoint" }}
{{- end }}
{{- if and (eq $backup.s3.credentials "environment") (not $backup.s3.secret) }}
{{- fail "backup.s3: set secret, or name a role in credentials" }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullname }}-backup
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  # A target has one writer.
  replicas: 1
  revisionHistoryLimit: 5
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: backup
  template:
    metadata:
      labels:
        {{- include "flotilla.selector" . | nindent 8 }}
        app.kubernetes.io/component: backup
    spec:
      serviceAccountName: {{ include "flotilla.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "flotilla.podSecurity" . | nindent 8 }}
      {{- with $backup.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $backup.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        # It has no port and no probe. The nodes report the age of the newest restorable point.
        - name: backup
          image: {{ include "flotilla.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - backup
            - run
            - {{ default "/var/backups/flotilla" $backup.target | quote }}
            - --cluster=/etc/flotilla/cluster.yaml
            - --every={{ $backup.every }}
            - --keep={{ $backup.keep }}
            - --spool=/var/lib/flotilla/spool
            - --spool-limit={{ $backup.spool.limit }}
            - --s3-credentials={{ $backup.s3.credentials }}
            {{- if $backup.noEncryption }}
            - --no-encryption
            {{- end }}
          # As variables, so that commands in this pod have them too.
          env:
            - {name: FLOTILLA_BACKUP_KEY, value: {{ ternary "" "/etc/flotilla-backup/key" (empty $backup.keySecret) | quote }}}
            - {name: AWS_REGION, value: {{ $backup.s3.region | quote }}}
            {{- with $backup.s3.endpoint }}
            - {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
            {{- end }}
          {{- with $backup.s3.secret }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          resources:
            {{- toYaml $backup.resources | nindent 12 }}
          securityContext:
            {{- include "flotilla.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: spool, mountPath: /var/lib/flotilla}
            - {name: config, mountPath: /etc/flotilla, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/flotilla-tls, readOnly: true}
            {{- end }}
            {{- if $backup.keySecret }}
            - {name: key, mountPath: /etc/flotilla-backup, readOnly: true}
            {{- end }}
            {{- if $backup.targetClaim }}
            - {name: target, mountPath: /var/backups/flotilla}
            {{- end }}
      volumes:
        - name: spool
          persistentVolumeClaim: {claimName: {{ $fullname }}-backup-spool}
        - name: config
          configMap:
            name: {{ $fullname }}
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
        {{- with $tls }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with $backup.keySecret }}
        - name: key
          secret:
            secretName: {{ . | quote }}
            defaultMode: 0440
        {{- end }}
        {{- with $backup.targetClaim }}
        - name: target
          persistentVolumeClaim: {claimName: {{ . | quote }}}
        {{- end }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $fullname }}-backup-spool
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  accessModes: [{{ .Values.persistence.accessMode }}]
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ $backup.spool.size | quote }}
{{- end }}
