{{- include "flotilla.completeValues" . -}}
{{- if eq (include "flotilla.tlsSource" .) "certManager" }}
{{- $root := . }}
{{- $fullname := include "flotilla.fullname" . }}
{{- $cluster := include "flotilla.clusterId" . }}
{{- $domain := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
{{- $uris := list }}
{{- $hosts := list "localhost" }}
{{- range $set := include "flotilla.sets" . | fromJsonArray }}
{{- range $ordinal := until (int $set.pods) }}
{{- $uris = append $uris (printf "flotilla://%s/node/%d" $cluster (add (mul (int $set.id) 100) 1 $ordinal)) }}
{{- $hosts = append $hosts (printf "%s-%d.%s.%s" $set.name $ordinal $set.name $domain) }}
{{- end }}
{{- end }}
{{- $service := printf "%s-balancer" $fullname }}
{{- $holders := dict
  "node" (dict "uris" $uris "hosts" $hosts)
  "balancer" (dict
    "uris" (list (printf "flotilla://%s/balancer/balancer" $cluster))
    "hosts" (concat (list "localhost" (printf "%s.%s" $service $domain)) (include "flotilla.hostNames" . | fromJsonArray)))
  "monitor" (dict "uris" (list (printf "flotilla://%s/monitor/prometheus" $cluster)) "hosts" (list))
}}
{{- if .Values.backup.enabled }}
{{- $_ := set $holders "backup" (dict "uris" (list (printf "flotilla://%s/backup/backup" $cluster)) "hosts" (list)) }}
{{- end }}
# The cluster's CA, and a certificate for each kind of process.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $fullname }}-self-signed
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $fullname }}-ca
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ printf "%s CA" $cluster | trunc 64 | quote }}
  secretName: {{ $fullname }}-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {kind: Issuer, name: {{ $fullname }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $fullname }}-ca
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ $fullname }}-ca
{{- range $component, $holder := $holders }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $fullname }}-{{ $component }}
  labels:
    {{- include "flotilla.labels" $root | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  secretName: {{ include "flotilla.tlsSecret" (dict "root" $root "component" $component) }}
  duration: 2160h
  renewBefore: 720h
  # The only key encoding that nodes support.
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  usages: [digital signature, client auth{{ if $holder.hosts }}, server auth{{ end }}]
  uris:
    {{- toYaml $holder.uris | nindent 4 }}
  {{- with $holder.hosts }}
  dnsNames:
    {{- toYaml . | nindent 4 }}
  ipAddresses: ["127.0.0.1"]
  {{- end }}
  issuerRef: {kind: Issuer, name: {{ $fullname }}-ca}
{{- end }}
{{- end }}
