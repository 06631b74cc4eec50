{{/*
The spec of a pod that uses the backups' target: the backup service, or a restore. It takes
  root
  command, arguments   the words before and after the target
  role                 whose certificate it has
  resources
  volume               its own, at /var/lib/flotilla
*/}}
{{- define "flotilla.targetPod" -}}
{{- $root := .root }}
{{- $backup := $root.Values.backup }}
{{- $tls := include "flotilla.tlsSecret" (dict "root" $root "component" .role) }}
{{- if eq (empty $backup.target) (empty $backup.targetClaim) }}
{{- fail "backup: set either target or targetClaim" }}
{{- end }}
{{- if $backup.target }}
{{- if eq (empty $backup.keySecret) (not $backup.noEncryption) }}
{{- fail "backup: S3 needs either keySecret or noEncryption" }}
{{- end }}
{{- if not (or $backup.s3.region $backup.s3.endpoint) }}
{{- fail "backup.s3: set region or endpoint" }}
{{- end }}
{{- if and (eq $backup.s3.credentials "environment") (not $backup.s3.secret) }}
{{- fail "backup.s3: set secret, or name a role in credentials" }}
{{- end }}
{{- if and (eq $backup.s3.credentials "web-identity") (not (or $backup.s3.roleArn $backup.serviceAccount.name $backup.serviceAccount.annotations)) }}
{{- fail "backup.s3: web-identity needs roleArn, or a backup.serviceAccount that has a role" }}
{{- end }}
{{- end -}}
serviceAccountName: {{ $backup.serviceAccount.name | default (include "flotilla.madeBackupAccount" $root) | default (include "flotilla.serviceAccount" $root) }}
automountServiceAccountToken: false
enableServiceLinks: false
terminationGracePeriodSeconds: 30
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  {{- include "flotilla.podSecurity" $root | nindent 2 }}
{{- with $backup.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $backup.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
containers:
  - name: {{ first .command }}
    image: {{ include "flotilla.image" $root | quote }}
    imagePullPolicy: {{ $root.Values.image.pullPolicy }}
    args:
      {{- toYaml .command | nindent 6 }}
      - {{ default "/var/backups/flotilla" $backup.target | quote }}
      - --cluster=/etc/flotilla/cluster.yaml
      {{- if $backup.target }}
      - --s3-credentials={{ $backup.s3.credentials | replace "web-identity" "environment" }}
      {{- end }}
      {{- toYaml .arguments | nindent 6 }}
    # As variables, so that commands in this pod have them too.
    env:
      {{- if eq (include "flotilla.tlsSource" $root) "none" }}
      - {name: FLOTILLA_SECRET_FILE, value: /etc/flotilla-secret/cluster.secret}
      {{- end }}
      {{- if and (eq .role "balancer") (eq (include "flotilla.tlsSource" $root) "secret") }}
      - {name: FLOTILLA_TLS_CERTIFICATE, value: /etc/flotilla-tls/balancer.crt}
      - {name: FLOTILLA_TLS_KEY, value: /etc/flotilla-tls/balancer.key}
      {{- end }}
      {{- if $backup.keySecret }}
      - {name: FLOTILLA_BACKUP_KEY, value: /etc/flotilla-backup/key}
      {{- end }}
      - {name: AWS_REGION, value: {{ $backup.s3.region | quote }}}
      {{- with $backup.s3.endpoint }}
      - {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
      {{- end }}
      {{- if $backup.s3.caConfigMap }}
      - {name: AWS_CA_BUNDLE, value: /etc/flotilla-s3-ca/ca.crt}
      {{- end }}
      {{- with $backup.s3.roleArn }}
      - {name: AWS_ROLE_ARN, value: {{ . | quote }}}
      - {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /var/run/flotilla-role/token}
      {{- end }}
      {{- with $backup.env }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- with $backup.s3.secret }}
    envFrom:
      - secretRef: {name: {{ . | quote }}}
    {{- end }}
    resources:
      {{- toYaml .resources | nindent 6 }}
    securityContext:
      {{- include "flotilla.containerSecurity" $root | nindent 6 }}
    volumeMounts:
      - {name: {{ .volume.name }}, mountPath: /var/lib/flotilla}
      - {name: config, mountPath: /etc/flotilla, readOnly: true}
      - {name: tmp, mountPath: /tmp}
      {{- if eq (include "flotilla.tlsSource" $root) "none" }}
      - {name: secret, mountPath: /etc/flotilla-secret, readOnly: true}
      {{- end }}
      {{- if $tls }}
      - {name: tls, mountPath: /etc/flotilla-tls, readOnly: true}
      {{- end }}
      {{- if $backup.keySecret }}
      - {name: key, mountPath: /etc/flotilla-backup, readOnly: true}
      {{- end }}
      {{- if $backup.s3.caConfigMap }}
      - {name: s3-ca, mountPath: /etc/flotilla-s3-ca, readOnly: true}
      {{- end }}
      {{- if $backup.s3.roleArn }}
      - {name: role, mountPath: /var/run/flotilla-role, readOnly: true}
      {{- end }}
      {{- if $backup.targetClaim }}
      - {name: target, mountPath: /var/backups/flotilla{{ if ne .role "backup" }}, readOnly: true{{ end }}}
      {{- end }}
volumes:
  - {{ toJson .volume }}
  - name: config
    configMap:
      name: {{ include "flotilla.fullname" $root }}
  - name: tmp
    emptyDir:
      sizeLimit: 256Mi
  {{- if eq (include "flotilla.tlsSource" $root) "none" }}
  {{- include "flotilla.secretVolume" $root | nindent 2 }}
  {{- end }}
  {{- if $tls }}
  - name: tls
    {{- include "flotilla.tlsVolume" (dict "root" $root "component" .role "holders" (list .role)) | nindent 4 }}
  {{- end }}
  {{- with $backup.keySecret }}
  - name: key
    secret:
      secretName: {{ . | quote }}
      defaultMode: 0440
  {{- end }}
  {{- with $backup.s3.caConfigMap }}
  - name: s3-ca
    configMap:
      name: {{ . | quote }}
  {{- end }}
  {{- if $backup.s3.roleArn }}
  - name: role
    projected:
      sources:
        - serviceAccountToken: {audience: sts.amazonaws.com, path: token}
  {{- end }}
  {{- with $backup.targetClaim }}
  - name: target
    persistentVolumeClaim: {claimName: {{ . | quote }}}
  {{- end }}
{{- end -}}

{{/* The name of the service account that the chart makes for such a pod; empty if it makes none. */}}
{{- define "flotilla.madeBackupAccount" -}}
{{- $backup := .Values.backup }}
{{- if and (not $backup.serviceAccount.name) (or $backup.serviceAccount.annotations $backup.s3.roleArn) -}}
{{ include "flotilla.fullname" . }}-backup
{{- end -}}
{{- end -}}
