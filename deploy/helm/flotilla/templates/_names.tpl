{{- define "flotilla.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 30 | trimSuffix "-" -}}
{{- end -}}

{{/* Truncated: names are limited to 63 characters, including group, ordinal and revision. */}}
{{- define "flotilla.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 30 | trimSuffix "-" -}}
{{- else if contains (include "flotilla.name" .) .Release.Name -}}
{{- .Release.Name | trunc 30 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "flotilla.name" .) | trunc 30 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "flotilla.selector" -}}
app.kubernetes.io/name: {{ include "flotilla.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "flotilla.labels" -}}
{{ include "flotilla.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "flotilla.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "flotilla.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "flotilla.image" -}}
{{- with .Values.image -}}
{{- if .digest -}}
{{- printf "%s@%s" .repository .digest -}}
{{- else -}}
{{- printf "%s:%s" .repository (default $.Chart.AppVersion .tag) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "flotilla.clusterId" -}}
{{- default (printf "%s-%s" .Release.Name .Release.Namespace | trunc 63 | trimSuffix "-") .Values.clusterId -}}
{{- end -}}

{{/* Where certificates come from: certManager, secret or none. An existing Secret is kept if cert-manager is installed later. */}}
{{- define "flotilla.tlsSource" -}}
{{- $tls := .Values.tls -}}
{{- if and $tls.secret $tls.certManager -}}
{{- fail "tls: set secret or certManager, not both" -}}
{{- else if $tls.secret -}}
secret
{{- else if $tls.certManager -}}
certManager
{{- else if $tls.insecure -}}
none
{{- else if and (.Capabilities.APIVersions.Has "cert-manager.io/v1") (not (lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" (include "flotilla.fullname" .)))) -}}
certManager
{{- else -}}
secret
{{- end -}}
{{- end -}}

{{/* The Secret with the certificates of a component; empty without TLS. */}}
{{- define "flotilla.tlsSecret" -}}
{{- $source := include "flotilla.tlsSource" .root -}}
{{- if eq $source "secret" -}}
{{- default (printf "%s-tls" (include "flotilla.fullname" .root)) .root.Values.tls.secret -}}
{{- else if eq $source "certManager" -}}
{{- printf "%s-%s-tls" (include "flotilla.fullname" .root) .component -}}
{{- end -}}
{{- end -}}

{{/*
The volume with the cluster's secret, which access control needs without TLS. It is optional, and running pods get the file
when the Secret is created.
*/}}
{{- define "flotilla.secretVolume" -}}
- name: secret
  secret:
    secretName: {{ include "flotilla.fullname" . }}-secret
    optional: true
    defaultMode: 0440
{{- end -}}

{{/*
The source of a pod's volume with certificates. Takes root, component and holders, the names of the pod's own files.
A Secret that was made by hand has the keys of all processes, and the pod gets only its own. It waits for the Secret,
but not for a list of revocations, or for the files of a node that is added later.
*/}}
{{- define "flotilla.tlsVolume" -}}
{{- $secret := include "flotilla.tlsSecret" . -}}
{{- if eq (include "flotilla.tlsSource" .root) "secret" -}}
projected:
  defaultMode: 0440
  sources:
    - secret:
        name: {{ $secret }}
        items: [{key: ca.crt, path: ca.crt}]
    - secret:
        name: {{ $secret }}
        optional: true
        items:
          - {key: ca.crl, path: ca.crl}
          {{- range .holders }}
          - {key: {{ . }}.crt, path: {{ . }}.crt}
          - {key: {{ . }}.key, path: {{ . }}.key}
          {{- end }}
{{- else -}}
secret:
  secretName: {{ $secret }}
  defaultMode: 0440
{{- end -}}
{{- end -}}

{{/* host:port to listen on; an IPv6 host in brackets. */}}
{{- define "flotilla.listen" -}}
{{- $host := .root.Values.listen -}}
{{- if contains ":" $host -}}
{{- $host = printf "[%s]" $host -}}
{{- end -}}
{{- printf "%s:%d" $host (int .port) -}}
{{- end -}}

{{/* Not empty when there is a group for etcd's clients. */}}
{{- define "flotilla.etcd" -}}
{{- range .Values.groups }}{{ if eq (default "kv" .kind) "mvcc" }}{{ .name }}{{ end }}{{ end -}}
{{- end -}}

{{/* What has founded the cluster. */}}
{{- define "flotilla.shape" -}}
{{- $shapes := list -}}
{{- range .Values.groups -}}
{{- $weight := eq (default "kv" .kind) "mvcc" | ternary 0 (default 1 .weight) -}}
{{- $shapes = append $shapes (printf "%s:%d:%d:%d" .name (int .id) (int .founders) (int $weight)) -}}
{{- end -}}
{{- printf "%s %s" (include "flotilla.clusterId" .) (sortAlpha $shapes | join ",") -}}
{{- end -}}

{{/* The StatefulSets of nodes, as a JSON list: one for each founding group and one for each pool. */}}
{{- define "flotilla.sets" -}}
{{- $fullname := include "flotilla.fullname" . -}}
{{- $sets := list -}}
{{- range .Values.groups -}}
{{- $sets = append $sets (dict "name" (printf "%s-%s" $fullname .name) "label" (printf "flotilla.dev/group: %s" .name) "id" .id "pods" (add .founders (default 0 .joiners))) -}}
{{- end -}}
{{- range .Values.pools -}}
{{- $sets = append $sets (dict "name" (printf "%s-%s" $fullname .name) "label" (printf "flotilla.dev/pool: %s" .name) "id" .id "pods" .nodes "pool" .) -}}
{{- end -}}
{{- toJson $sets -}}
{{- end -}}

{{/* The names under which callers reach the balancers, as a JSON list. */}}
{{- define "flotilla.hostNames" -}}
{{- $service := printf "%s-balancer" (include "flotilla.fullname" .) -}}
{{- $short := printf "%s.%s" $service .Release.Namespace -}}
{{- $names := list $service $short (printf "%s.svc" $short) -}}
{{- if .Values.balancer.redis.enabled -}}
{{- $redis := printf "%s-redis" (include "flotilla.fullname" .) -}}
{{- $inNamespace := printf "%s.%s" $redis .Release.Namespace -}}
{{- $names = concat $names (list $redis $inNamespace (printf "%s.svc" $inNamespace) (printf "%s.svc.%s" $inNamespace .Values.clusterDomain)) -}}
{{- end -}}
{{- if and .Values.balancer.redis.sentinel.enabled .Values.balancer.redis.sentinel.host -}}
{{- $names = append $names .Values.balancer.redis.sentinel.host -}}
{{- end -}}
{{- concat $names .Values.balancer.hostNames | toJson -}}
{{- end -}}

{{/* The host that Sentinel's clients are told. It is the Service's, because no certificate covers a pod's changing address. */}}
{{- define "flotilla.sentinelHost" -}}
{{- .Values.balancer.redis.sentinel.host | default (printf "%s-redis.%s.svc.%s" (include "flotilla.fullname" .) .Release.Namespace .Values.clusterDomain) -}}
{{- end -}}

{{/* Not empty when this entry of balancer.env names the receiver of traces. */}}
{{- define "flotilla.isTraceEndpoint" -}}
{{- if or .value .valueFrom }}{{ regexFind "^OTEL_EXPORTER_OTLP_(TRACES_)?ENDPOINT$" (toString .name) }}{{ end -}}
{{- end -}}

{{/* The port of the receiver of traces, if this entry of balancer.env shows it. urlParse would refuse a host such as $(HOST_IP). */}}
{{- define "flotilla.tracePort" -}}
{{- $origin := regexFind "^https?://[^/]+" (toString .value) -}}
{{- if and (include "flotilla.isTraceEndpoint" .) $origin (not (hasSuffix ")" $origin)) -}}
{{- regexFind ":[0-9]+$" $origin | trimPrefix ":" | default (ternary 443 80 (hasPrefix "https" $origin)) -}}
{{- end -}}
{{- end -}}

{{/* Compares the shape of the installed release with the values. Takes root and installed. */}}
{{- define "flotilla.checkShape" -}}
{{- $installed := splitList " " .installed -}}
{{- $wanted := splitList " " (include "flotilla.shape" .root) -}}
{{- if ne (first $installed) (first $wanted) -}}
{{- fail (printf "clusterId cannot change from %s to %s once the cluster has started." (first $installed) (first $wanted)) -}}
{{- end -}}
{{- $before := splitList "," (last $installed) -}}
{{- $after := splitList "," (last $wanted) -}}
{{- range $group := $after -}}
{{- if not (has $group $before) -}}
{{- fail (printf "groups: the cluster was founded with %s (name:id:founders:weight), which does not include %s. Add nodes under pools, and then use flotilla groups add or flotilla groups weight." (last $installed) $group) -}}
{{- end -}}
{{- end -}}
{{- range $group := $before -}}
{{- $name := first (splitList ":" $group) -}}
{{- if not (or (has $group $after) (has $name $.root.Values.retiredGroups)) -}}
{{- fail (printf "groups: without %s its pods would stop. Run flotilla nodes remove for each of them first, and then name it under retiredGroups." $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Checks that the schema cannot express. */}}
{{- define "flotilla.check" -}}
{{- $names := list -}}
{{- $ids := list -}}
{{- range concat .Values.groups .Values.pools -}}
{{- if has .name $names -}}
{{- fail (printf "two groups or pools are called %s" .name) -}}
{{- end -}}
{{- if has (int .id) $ids -}}
{{- fail (printf "two groups or pools have the id %d" (int .id)) -}}
{{- end -}}
{{- $names = append $names .name -}}
{{- $ids = append $ids (int .id) -}}
{{- end -}}
{{- $stored := dict -}}
{{- if .Release.IsUpgrade }}{{/* Without a cluster, as in helm template, lookup finds nothing. */}}
{{- $stored = lookup "v1" "ConfigMap" .Release.Namespace (include "flotilla.fullname" .) | default (dict) -}}
{{- end }}
{{- $annotations := dig "metadata" "annotations" (dict) $stored | default (dict) -}}
{{- with get $annotations "flotilla.dev/shape" -}}
{{- include "flotilla.checkShape" (dict "root" $ "installed" .) -}}
{{- end -}}
{{- end -}}

{{- define "flotilla.podSecurity" -}}
runAsNonRoot: true
{{- with .Values.security.uid }}
runAsUser: {{ int . }}
{{- end }}
{{- with .Values.security.gid }}
runAsGroup: {{ int . }}
fsGroup: {{ int . }}
fsGroupChangePolicy: OnRootMismatch
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{- define "flotilla.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/* A change of these settings restarts every process. A change of members does not. */}}
{{- define "flotilla.settingsChecksum" -}}
{{- list .Values.timings .Values.limits .Values.reads | toYaml | sha256sum -}}
{{- end -}}
