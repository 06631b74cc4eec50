{{- include "flotilla.completeValues" . -}}
{{- $stale := .Values.balancer.redis.stale }}
{{- if and $stale.enabled (not .Values.balancer.redis.enabled) }}
{{- fail "balancer.redis.stale: it is a port of the Service that balancer.redis.enabled makes, so set that too" }}
{{- end }}
{{- if and $stale.enabled (eq (int $stale.port) (int .Values.balancer.redis.service.port)) }}
{{- fail "balancer.redis.stale.port: it must differ from balancer.redis.service.port" }}
{{- end }}
{{- $sentinel := .Values.balancer.redis.sentinel }}
{{- if and $sentinel.enabled (not .Values.balancer.redis.enabled) }}
{{- fail "balancer.redis.sentinel: it is a port of the Service that balancer.redis.enabled makes, so set that too" }}
{{- end }}
{{- if and $sentinel.enabled (has (int $sentinel.port) (list (int .Values.balancer.redis.service.port) (ternary (int $stale.port) 0 $stale.enabled))) }}
{{- fail "balancer.redis.sentinel.port: it must differ from the Service's other ports" }}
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
  {{- with include "flotilla.trafficDistribution" . }}
  trafficDistribution: {{ . }}
  {{- end }}
  selector:
    {{- include "flotilla.selector" . | nindent 4 }}
    app.kubernetes.io/component: balancer
  ports:
    - {name: redis, port: {{ int .Values.balancer.redis.service.port }}, targetPort: redis}
    {{- if $stale.enabled }}
    - {name: redis-stale, port: {{ int $stale.port }}, targetPort: redis-stale}
    {{- end }}
    {{- if $sentinel.enabled }}
    - {name: redis-sentinel, port: {{ int $sentinel.port }}, targetPort: redis-sentinel}
    {{- end }}
{{- end }}
