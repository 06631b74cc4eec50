{{- include "flotilla.completeValues" . -}}
{{- if include "flotilla.madeBackupAccount" . }}
# The nodes and balancers have another account, so they cannot take the role.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "flotilla.madeBackupAccount" . }}
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
  {{- with .Values.backup.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
