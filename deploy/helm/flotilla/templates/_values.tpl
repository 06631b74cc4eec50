{{/*
Every template begins with this. `helm upgrade --reuse-values` replaces values.yaml by that of the installed chart, so the
values that were added since are missing.
*/}}
{{- define "flotilla.completeValues" -}}
{{- if not .Values.tls -}}
{{- fail "tls: the installed release has no TLS. To keep it so, add --set tls.insecure=true" -}}
{{- end -}}
{{- include "flotilla.addMissing" (list .Values (.Files.Get "added-values.yaml" | fromYaml)) -}}
{{- end -}}

{{/* Takes values and their defaults. Helm's own merge would also replace false, 0 and "". */}}
{{- define "flotilla.addMissing" -}}
{{- $values := first . -}}
{{- range $key, $default := last . -}}
{{- if not (hasKey $values $key) -}}
{{- $_ := set $values $key $default -}}
{{- /* A request or a limit that was removed with null stays away. */ -}}
{{- else if and (kindIs "map" $default) (kindIs "map" (get $values $key)) (ne $key "resources") -}}
{{- include "flotilla.addMissing" (list (get $values $key) $default) -}}
{{- end -}}
{{- end -}}
{{- end -}}
