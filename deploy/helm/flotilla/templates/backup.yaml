{{- include "flotilla.completeValues" . -}}
{{- if .Values.backup.enabled }}
{{- $fullname := include "flotilla.fullname" . }}
{{- $backup := .Values.backup }}
{{- if regexMatch "^[0-9.]+ ?m ?$" $backup.keep }}
{{- fail (printf "backup.keep: %s may mean minutes or months; write min, or days as in 180d" $backup.keep) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullname }}-backup
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  # A target has one writer. It has no port and no probe: the nodes report the age of the newest restorable point.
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
      {{- $arguments := list (printf "--every=%s" $backup.every) (printf "--keep=%s" $backup.keep) "--spool=/var/lib/flotilla/spool" (printf "--spool-limit=%s" $backup.spool.limit) }}
      {{- if $backup.noEncryption }}
      {{- $arguments = append $arguments "--no-encryption" }}
      {{- end }}
      {{- $spool := dict "name" "spool" "persistentVolumeClaim" (dict "claimName" (printf "%s-backup-spool" $fullname)) }}
      {{- include "flotilla.targetPod" (dict "root" . "command" (list "backup" "run") "arguments" $arguments "role" "backup" "resources" $backup.resources "volume" $spool) | nindent 6 }}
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
