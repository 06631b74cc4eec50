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

{{/* Settings that must not change once the cluster has data. */}}
{{- define "flotilla.shape" -}}
{{- $shapes := list -}}
{{- range .Values.groups -}}
{{- $weight := eq (default "kv" .kind) "mvcc" | ternary 0 (default 1 .weight) -}}
{{- $shapes = append $shapes (printf "%s:%d:%d:%d" .name (int .id) (int .founders) (int $weight)) -}}
{{- end -}}
{{- printf "%s %s" (include "flotilla.clusterId" .) (sortAlpha $shapes | join ",") -}}
{{- end -}}

{{/* Checks that the schema cannot express. */}}
{{- define "flotilla.check" -}}
{{- $names := list -}}
{{- $ids := list -}}
{{- range .Values.groups -}}
{{- if has .name $names -}}
{{- fail (printf "groups: two groups are called %s" .name) -}}
{{- end -}}
{{- if has (int .id) $ids -}}
{{- fail (printf "groups: two groups have the id %d" (int .id)) -}}
{{- end -}}
{{- $names = append $names .name -}}
{{- $ids = append $ids (int .id) -}}
{{- end -}}
{{- $stored := dict -}}
{{- if .Release.IsUpgrade }}{{/* Without a cluster, as in helm template, lookup finds nothing. */}}
{{- $stored = lookup "v1" "ConfigMap" .Release.Namespace (include "flotilla.fullname" .) | default (dict) -}}
{{- end }}
{{- $annotations := dig "metadata" "annotations" (dict) $stored | default (dict) -}}
{{- $installed := get $annotations "flotilla.dev/shape" -}}
{{- $wanted := include "flotilla.shape" . -}}
{{- if and $installed (ne $installed $wanted) -}}
{{- fail (printf "clusterId and the groups' names, ids, kinds, founders and weights cannot change once the cluster has started. They are «%s», and would become «%s»." $installed $wanted) -}}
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
