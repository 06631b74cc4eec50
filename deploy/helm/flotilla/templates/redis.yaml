{{- include "flotilla.completeValues" . -}}
{{- $stale := .Values.balancer.redis.stale }}
{{- if and $stale.enabled (not .Values.balancer.redis.enabled) }}
{{- fail "balancer.redis.stale: it is a port of the Service that balancer.redis.enabled makes, so set that too" }}
{{- end }}
{{- if and $stale.enabled (eq (int $stale.port) (int .Values.balancer.redis.service.port)) }}
{{- fail "balancer.redis.stale.port: it must differ from balancer.redis.service.port" }}
{{- end }}
{{- if .Values.balancer.redis.enabled }}
{{- $name := printf "%s-redis" (include "flotilla.fullname" .) }}
{{- range $set := include "flotilla.sets" . | fromJsonArray }}
{{- if eq $set.name $name }}
{{- fail "balancer.redis: a group or pool named redis already has the name of its Service" }}
{{- end }}
{{- end }}
# A Service of its own, so that this port can be offered outside the cluster without the others.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: redis
  {{- with .Values.balancer.redis.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.balancer.redis.service.type }}
  selector:
    {{- include "flotilla.selector" . | nindent 4 }}
    app.kubernetes.io/component: balancer
  ports:
    - {name: redis, port: {{ int .Values.balancer.redis.service.port }}, targetPort: redis}
    {{- if $stale.enabled }}
    - {name: redis-stale, port: {{ int $stale.port }}, targetPort: redis-stale}
    {{- end }}
{{- end }}
