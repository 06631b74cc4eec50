{{- include "flotilla.completeValues" . -}}
{{- $root := . }}
{{- $fullname := include "flotilla.fullname" . }}
{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
{{- $monitor := . }}
{{- range $component := list "node" "balancer" }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $fullname }}-{{ $component }}
  labels:
    {{- include "flotilla.labels" $root | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "flotilla.selector" $root | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ $monitor.interval }}
      scrapeTimeout: {{ $monitor.scrapeTimeout }}
      {{- with include "flotilla.tlsSecret" (dict "root" $root "component" "monitor") }}
      {{- $file := ternary "tls" "monitor-prometheus" (eq (include "flotilla.tlsSource" $root) "certManager") }}
      scheme: https
      tlsConfig:
        # Prometheus scrapes pods by IP address, so verify a name that all server certificates have.
        serverName: localhost
        ca: {secret: {name: {{ . }}, key: ca.crt}}
        cert: {secret: {name: {{ . }}, key: {{ $file }}.crt}}
        keySecret: {name: {{ . }}, key: {{ $file }}.key}
      {{- end }}
      relabelings:
        # Rules and dashboards expect these job names.
        - targetLabel: job
          replacement: flotilla-{{ $component }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.metrics.prometheusRule.enabled }}
{{- range $path, $_ := .Files.Glob "files/*.yml" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $fullname }}-{{ base $path | trimSuffix ".yml" | trimPrefix "flotilla-" }}
  labels:
    {{- include "flotilla.labels" $root | nindent 4 }}
    {{- with $root.Values.metrics.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $root.Files.Get $path | nindent 2 }}
{{- end }}
{{- end }}
