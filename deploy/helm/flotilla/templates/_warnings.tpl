{{/* A line for each value that does not have its effect. These are not errors, because earlier charts accepted such values. */}}
{{- define "flotilla.warnings" -}}
{{- $node := .Values.node }}
{{- $balancer := .Values.balancer }}
{{- $redis := $balancer.redis }}
{{- $sentinel := $redis.sentinel }}
{{- $backup := .Values.backup }}
{{- $policy := .Values.networkPolicy }}
{{- $version := .Capabilities.KubeVersion.Version }}
{{- $zone := "topology.kubernetes.io/zone" }}
{{- $routes := include "flotilla.wantsZoneRouting" . }}
{{- if and $node.zoneFromLabel (semverCompare "<1.35-0" $version) }}
warning: node.zoneFromLabel needs Kubernetes 1.35, but this is {{ $version }}. The nodes get no zone unless something else labels their pods.
{{- end }}
{{- if and $node.zoneFromLabel (not (has $node.topologyKey (list $zone "topology.kubernetes.io/region"))) }}
warning: Kubernetes does not copy the label {{ $node.topologyKey }} to pods. The nodes get no zone unless something else does.
{{- end }}
{{- if and $node.zoneFromLabel (lt (int $balancer.replicas) 3) }}
warning: balancer.replicas is {{ int $balancer.replicas }}, so not each of three sites has a balancer.
{{- end }}
{{- if and $routes (not (include "flotilla.trafficDistribution" .)) }}
warning: balancer.zoneRouting has no effect before Kubernetes 1.31.
{{- end }}
{{- if and $routes (ne $node.topologyKey $zone) }}
warning: Services route by {{ $zone }}, not by node.topologyKey. A client in a zone without a balancer may reach any site.
{{- end }}
{{- if and (not $node.topologyKey) (or .Values.pools (ne $node.zoneSpread "auto")) }}
warning: without node.topologyKey, neither node.zoneSpread nor a pool's zone decides where pods run.
{{- end }}
{{- if and .Values.tls.insecure (ne (include "flotilla.tlsSource" .) "none") }}
warning: tls.insecure has no effect beside tls.secret or tls.certManager.
{{- end }}
{{- if and (not $redis.enabled) (or (ne $redis.service.type "ClusterIP") (ne (int $redis.service.port) 6379) $redis.service.annotations) }}
warning: balancer.redis.service has no effect without balancer.redis.enabled.
{{- end }}
{{- if and (not $sentinel.enabled) (or $sentinel.host $sentinel.anonymous (ne (join "," $sentinel.masters) "mymaster")) }}
warning: balancer.redis.sentinel has no effect without balancer.redis.sentinel.enabled.
{{- end }}
{{- if and $sentinel.enabled (or (eq $redis.service.type "NodePort") (and (eq $redis.service.type "LoadBalancer") (not $sentinel.host))) }}
warning: Sentinel's clients outside Kubernetes cannot reach the master. They need a LoadBalancer, with its name in balancer.redis.sentinel.host.
{{- end }}
{{- if and (not $policy.enabled) (or $policy.clients $policy.monitoring) }}
warning: networkPolicy.clients and networkPolicy.monitoring have no effect without networkPolicy.enabled.
{{- end }}
{{- if and (or $backup.target $backup.targetClaim) (not (or $backup.enabled .Values.restore.enabled)) }}
warning: backup names a target, but no backup is taken without backup.enabled.
{{- end }}
{{- if and $backup.serviceAccount.name $backup.serviceAccount.annotations }}
warning: backup.serviceAccount.annotations has no effect on an existing account.
{{- end }}
{{- if and (not .Values.serviceAccount.create) .Values.serviceAccount.annotations }}
warning: serviceAccount.annotations has no effect without serviceAccount.create.
{{- end }}
{{- if .Values.bootstrap }}
warning: bootstrap.until has no effect.
{{- end }}
{{- range .Values.groups }}
{{- if and .weight (eq (default "kv" .kind) "mvcc") }}
warning: the weight of {{ .name }} has no effect, because its kind is mvcc.
{{- end }}
{{- end }}
{{- range $balancer.env }}
{{- if and $policy.enabled (include "flotilla.isTraceEndpoint" .) (not (include "flotilla.tracePort" .)) }}
warning: the chart cannot see the port in {{ .name }}. Allow the balancers to reach it with a NetworkPolicy of your own.
{{- end }}
{{- end }}
{{- end -}}
