{{- include "flotilla.completeValues" . -}}
{{- if not (kindIs "bool" .Values.networkPolicy.enabled) }}
{{- fail "networkPolicy.enabled: the value is missing; write true or false" }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $redis := .Values.balancer.redis }}
{{- $outside := or (ne .Values.balancer.service.type "ClusterIP") (and $redis.enabled (ne $redis.service.type "ClusterIP")) }}
{{- if and $outside (not .Values.networkPolicy.clients) }}
{{- fail "networkPolicy.clients: name who may connect from outside, for instance [{ipBlock: {cidr: 10.0.0.0/8}}]" }}
{{- end }}
{{- $fullname := include "flotilla.fullname" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $fullname }}-node
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  podSelector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
  policyTypes: [Ingress, Egress]
  ingress:
    # Nodes, balancers, and commands in their pods.
    - from:
        - podSelector:
            matchLabels:
              {{- include "flotilla.selector" . | nindent 14 }}
      ports:
        - {protocol: TCP, port: 7001}
        - {protocol: TCP, port: 8081}
    - from:
        {{- if .Values.networkPolicy.monitoring }}
        {{- toYaml .Values.networkPolicy.monitoring | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
      ports:
        - {protocol: TCP, port: 8081}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "flotilla.selector" . | nindent 14 }}
              app.kubernetes.io/component: node
    # DNS.
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $fullname }}-balancer
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: balancer
spec:
  podSelector:
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: balancer
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        {{- if .Values.networkPolicy.clients }}
        {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
      ports:
        - {protocol: TCP, port: 8080}
        {{- if include "flotilla.etcd" . }}
        - {protocol: TCP, port: 2379}
        {{- end }}
        {{- if $redis.enabled }}
        - {protocol: TCP, port: 6379}
        {{- end }}
        {{- if $redis.stale.enabled }}
        - {protocol: TCP, port: 6380}
        {{- end }}
        {{- if $redis.sentinel.enabled }}
        - {protocol: TCP, port: 26379}
        {{- end }}
    - from:
        - podSelector:
            matchLabels:
              {{- include "flotilla.selector" . | nindent 14 }}
        {{- if .Values.networkPolicy.monitoring }}
        {{- toYaml .Values.networkPolicy.monitoring | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
      ports:
        - {protocol: TCP, port: 8080}
  egress:
    # Nodes; and balancers, for commands in these pods.
    - to:
        - podSelector:
            matchLabels:
              {{- include "flotilla.selector" . | nindent 14 }}
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
    {{- range .Values.balancer.env }}
    {{- with include "flotilla.tracePort" . }}
    # The receiver of traces.
    - ports:
        - {protocol: TCP, port: {{ . }}}
    {{- end }}
    {{- end }}
    {{- $keys := urlParse (default "" .Values.balancer.jwt.keys) }}
    {{- if eq $keys.scheme "https" }}
    # The keys of the issuer of JSON Web Tokens. A policy cannot name a host.
    - ports:
        - {protocol: TCP, port: {{ regexFind ":[0-9]+$" $keys.host | trimPrefix ":" | default 443 }}}
    {{- end }}
{{- end }}
