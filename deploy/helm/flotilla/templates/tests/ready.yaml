{{- include "flotilla.completeValues" . -}}
# helm test: every group has a leader that answers through the balancer.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "flotilla.fullname" . }}-test
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "flotilla.serviceAccount" . }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- include "flotilla.podSecurity" . | nindent 4 }}
  containers:
    - name: ready
      image: {{ include "flotilla.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        - /opt/flotilla/probe
        - "{{ include "flotilla.fullname" . }}-balancer:{{ int .Values.balancer.service.port }}"
        - /readyz
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 64Mi}
      securityContext:
        {{- include "flotilla.containerSecurity" . | nindent 8 }}
