{{- include "flotilla.completeValues" . -}}
{{- if .Values.restore.enabled }}
{{- $restore := .Values.restore }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each revision has its own.
  name: {{ include "flotilla.fullname" . }}-restore-{{ .Release.Revision }}
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: restore
spec:
  # Most failures are refusals, and each failed pod would keep a volume.
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "flotilla.selector" . | nindent 8 }}
        app.kubernetes.io/component: restore
    spec:
      restartPolicy: Never
      {{- if .Values.backup.targetClaim }}
      # Most volumes can be attached to one machine only.
      affinity:
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "flotilla.selector" . | nindent 20 }}
                    app.kubernetes.io/component: backup
      {{- end }}
      {{- $arguments := list "--work-dir=/var/lib/flotilla" (printf "--timeout=%s" $restore.timeout) }}
      {{- with $restore.to }}
      {{- $arguments = append $arguments (printf "--to=%s" .) }}
      {{- end }}
      {{- $claim := dict "accessModes" (list .Values.persistence.accessMode) "resources" (dict "requests" (dict "storage" $restore.size)) }}
      {{- with .Values.persistence.storageClass }}
      {{- $_ := set $claim "storageClassName" . }}
      {{- end }}
      {{- /* The data is not encrypted on this volume, which Kubernetes deletes with the pod. */}}
      {{- $work := dict "name" "work" "ephemeral" (dict "volumeClaimTemplate" (dict "spec" $claim)) }}
      {{- include "flotilla.targetPod" (dict "root" . "command" (list "restore") "arguments" (concat $arguments $restore.options) "role" "balancer" "resources" $restore.resources "volume" $work) | nindent 6 }}
{{- end }}
