{{- include "flotilla.completeValues" . -}}
{{- include "flotilla.check" . }}
{{- $root := . }}
{{- $fullname := include "flotilla.fullname" . }}
{{- /* helm template prints no notes, so the warnings are comments here too. */}}
{{- include "flotilla.warnings" . | replace "\n" "\n# " }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $fullname }}
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
  annotations:
    flotilla.dev/shape: {{ include "flotilla.shape" . | quote }}
data:
  cluster.yaml: |
    cluster: {{ include "flotilla.clusterId" . | quote }}
    data-dir: /var/lib/flotilla

    {{- $tls12 := eq (toString .Values.tls.minVersion) "1.2" }}
    {{- if eq (include "flotilla.tlsSource" .) "secret" }}
    tls: {{ ternary "{directory: /etc/flotilla-tls, min-version: 1.2}" "/etc/flotilla-tls" $tls12 }}
    {{- else if eq (include "flotilla.tlsSource" .) "certManager" }}
    tls:
      ca: /etc/flotilla-tls/ca.crt
      certificate: /etc/flotilla-tls/tls.crt
      key: /etc/flotilla-tls/tls.key
      {{- if $tls12 }}
      min-version: 1.2
      {{- end }}
    {{- else }}
    # Balancers forward admin requests. The network policy keeps other pods away from the nodes.
    admin: any
    insecure: true
    {{- end }}

    groups:
    {{- range $group := .Values.groups }}
      - name: {{ $group.name | quote }}
        id: {{ int $group.id }}
        {{- if eq (default "kv" $group.kind) "mvcc" }}
        kind: mvcc
        {{- else }}
        weight: {{ int (default 1 $group.weight) }}
        {{- end }}
        nodes:
        {{- range $ordinal := until (int $group.founders) }}
          - n{{ add (mul (int $group.id) 100) 1 $ordinal }}
        {{- end }}
    {{- end }}

    nodes:
    {{- range $group := .Values.groups }}
    {{- $set := printf "%s-%s" $fullname $group.name }}
    {{- range $ordinal := until (int (add $group.founders (default 0 $group.joiners))) }}
    {{- $host := printf "%s-%d.%s.%s.svc.%s" $set $ordinal $set $root.Release.Namespace $root.Values.clusterDomain }}
      - name: n{{ add (mul (int $group.id) 100) 1 $ordinal }}
        id: {{ add (mul (int $group.id) 100) 1 $ordinal }}
        grpc:
          listen: {{ include "flotilla.listen" (dict "root" $root "port" 7001) | quote }}
          advertise: "{{ $host }}:7001"
        http:
          listen: {{ include "flotilla.listen" (dict "root" $root "port" 8081) | quote }}
          advertise: "{{ $host }}:8081"
        {{- if ge $ordinal (int $group.founders) }}
        join: [{{ $group.name | quote }}]
        {{- end }}
    {{- end }}
    {{- end }}

    balancer:
      http:
        listen: {{ include "flotilla.listen" (dict "root" $root "port" 8080) | quote }}
        advertise: "{{ $fullname }}-balancer.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ int .Values.balancer.service.port }}"
      host-names: {{ include "flotilla.hostNames" . }}
      {{- with .Values.balancer.proxies }}
      proxies: {{ toJson . }}
      {{- end }}
      {{- with .Values.balancer.jwt }}
      jwt: {{ toJson . }}
      {{- end }}
      {{- with .Values.balancer.audit }}
      audit: {{ . | quote }}
      {{- end }}
      {{- if .Values.balancer.auditRequired }}
      audit-required: true
      {{- end }}
      {{- if include "flotilla.etcd" . }}
      etcd:
        listen: {{ include "flotilla.listen" (dict "root" $root "port" 2379) | quote }}
        advertise: "{{ $fullname }}-balancer.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:2379"
      {{- end }}
      {{- if .Values.balancer.redis.enabled }}
      redis:
        listen: {{ include "flotilla.listen" (dict "root" $root "port" 6379) | quote }}
        advertise: "{{ $fullname }}-redis.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ int .Values.balancer.redis.service.port }}"
      {{- end }}
      {{- if .Values.balancer.redis.stale.enabled }}
      redis-stale:
        listen: {{ include "flotilla.listen" (dict "root" $root "port" 6380) | quote }}
        advertise: "{{ $fullname }}-redis.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ int .Values.balancer.redis.stale.port }}"
      {{- end }}
      {{- with .Values.balancer.eventLoops }}
      event-loops: {{ int . }}
      {{- end }}
    {{- range $section := list "timings" "limits" "reads" }}
    {{- with index $root.Values $section }}

    {{ $section }}:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- end }}
