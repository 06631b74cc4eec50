{{/*
The whenUnsatisfiable of a founding group's spread over zones. A volume ties its pod to a zone, so a rule that is tightened
after the volumes were placed can leave a pod Pending. It takes
  node        the values of that name
  installed   the group's StatefulSet; empty if there is none
  hasVolumes  whether the group may have volumes already
*/}}
{{- define "flotilla.spreadRule" -}}
{{- $isSafe := not .hasVolumes -}}
{{- range dig "spec" "template" "spec" "topologySpreadConstraints" (list) .installed -}}
{{- $isSafe = or $isSafe (and (eq .whenUnsatisfiable "DoNotSchedule") (eq .topologyKey $.node.topologyKey)) -}}
{{- end -}}
{{- $isRequired := or (eq .node.zoneSpread "required") (and (eq .node.zoneSpread "auto") .node.zoneFromLabel $isSafe) -}}
{{- ternary "DoNotSchedule" "ScheduleAnyway" $isRequired -}}
{{- end -}}

{{/* Applies flotilla.spreadRule to what Kubernetes has now. Takes root and the StatefulSet's name. */}}
{{- define "flotilla.spreadOfSet" -}}
{{- $release := .root.Release -}}
{{- $facts := dict "node" .root.Values.node "installed" (dict) "hasVolumes" $release.IsUpgrade -}}
{{- if and $release.IsUpgrade $facts.node.zoneFromLabel (eq $facts.node.zoneSpread "auto") -}}
{{- $_ := set $facts "installed" (lookup "apps/v1" "StatefulSet" $release.Namespace .name) -}}
{{- end -}}
{{- include "flotilla.spreadRule" $facts -}}
{{- end -}}

{{/* Not empty when the Services should prefer the balancers of the client's zone. */}}
{{- define "flotilla.wantsZoneRouting" -}}
{{- $routing := toString .Values.balancer.zoneRouting -}}
{{- if or (eq $routing "true") (and (eq $routing "auto") .Values.node.zoneFromLabel) }}true{{ end -}}
{{- end -}}

{{/* The trafficDistribution of the balancers' Services, or nothing. PreferClose is the earlier name of PreferSameZone. */}}
{{- define "flotilla.trafficDistribution" -}}
{{- $version := .Capabilities.KubeVersion.Version -}}
{{- if and (include "flotilla.wantsZoneRouting" .) (semverCompare ">=1.31-0" $version) -}}
{{- ternary "PreferSameZone" "PreferClose" (semverCompare ">=1.35-0" $version) -}}
{{- end -}}
{{- end -}}
