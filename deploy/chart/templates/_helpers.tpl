{{/* The beginning of the names of all objects. */}}
{{- define "sampan.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The labels of all objects, for a map in braces. */}}
{{- define "sampan.labels" -}}
app.kubernetes.io/name: sampan, app.kubernetes.io/instance: {{ include "sampan.name" . }}
{{- end }}

{{- define "sampan.memberLabels" -}}
{{ include "sampan.labels" . }}, app.kubernetes.io/component: member
{{- end }}

{{/* Takes the context and the suffix of the name. */}}
{{- define "sampan.metadata" -}}
{{- $ := first . -}}
metadata:
  name: {{ include "sampan.name" $ }}{{ last . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: { {{ include "sampan.labels" $ }} }
{{- end }}

{{/* The name of a member is POD.DOMAIN, which resolves in all namespaces. */}}
{{- define "sampan.domain" -}}
{{ include "sampan.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "sampan.scheme" -}}
{{ ternary "https" "http" .Values.tls.enabled }}
{{- end }}

{{- define "sampan.endpoints" -}}
{{- range until (int .Values.members) -}}
{{ if . }},{{ end }}{{ include "sampan.scheme" $ }}://{{ include "sampan.name" $ }}-{{ . }}.{{ include "sampan.domain" $ }}:2379
{{- end }}
{{- end }}

{{/* The arguments with which a command connects. */}}
{{- define "sampan.connection" -}}
- --endpoints={{ include "sampan.endpoints" . }}
{{- if .Values.tls.enabled }}
- --cacert=/run/sampan/tls/ca.crt
{{- end }}
{{- end }}

{{- define "sampan.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "sampan.name" .) "-tls") }}
{{- end }}

{{/*
The secret with the password of each user, from which all pods read theirs. A tool that renders the chart without access
to the cluster cannot copy generated passwords into it, and must not replace them. The name is then empty.
*/}}
{{- define "sampan.passwords" -}}
{{- if .Values.users.existingSecret }}{{ .Values.users.existingSecret }}
{{- else if lookup "v1" "Secret" .Release.Namespace "" }}{{ include "sampan.name" . }}-passwords
{{- end }}
{{- end }}

{{/* Takes the context and a user. Returns the source of a projected volume with only the password of that user. */}}
{{- define "sampan.password" -}}
{{- with include "sampan.passwords" (first .) -}}
secret: {name: {{ quote . }}, items: [{key: {{ last $ | quote }}, path: {{ last $ | quote }}}]}
{{- else -}}
secret: {name: {{ include "sampan.name" (first .) }}-user-{{ last . }}, items: [{key: password, path: {{ last . | quote }}}]}
{{- end }}
{{- end }}

{{/* The users, each with its options for `sampan grant`. */}}
{{- define "sampan.services" -}}
{{ merge (dict "pods" list) .Values.users.services | toJson }}
{{- end }}

{{/* Takes the context and the text of a pod template, and applies podPatch. */}}
{{- define "sampan.patched" -}}
{{- $template := last . | fromYaml }}
{{- if $template.Error }}{{ fail $template.Error }}{{ end }}
{{- mergeOverwrite $template (deepCopy ((first .).Values.podPatch | default dict)) | toYaml }}
{{- end }}

{{- define "sampan.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  {{- with hasKey .Values "runAsUser" | ternary .Values.runAsUser 10001 }}
  runAsUser: {{ int . }}
  runAsGroup: {{ int . }}
  fsGroup: {{ int . }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* Takes the context and the user of commands, or "". It ends with env, so that the caller can add variables. */}}
{{- define "sampan.container" -}}
{{- $ := first . -}}
image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: DOTNET_EnableDiagnostics, value: "0"}
  {{- range $.Values.env }}
  - {{ toJson . }}
  {{- end }}
  {{- if and $.Values.users.enabled (last .) }}
  - {name: ETCDCTL_USER, value: {{ last . }}}
  - {name: SAMPAN_USERS_DIR, value: /run/sampan/users}
  {{- end }}
{{- end }}

{{/* The same for a client of the cluster. It ends with volumeMounts. */}}
{{- define "sampan.client" -}}
{{ include "sampan.container" . }}
resources:
  requests: {cpu: 50m, memory: 150Mi}
  limits: {memory: 1Gi}
volumeMounts:
  {{- if (first .).Values.tls.enabled }}
  - {name: tls, mountPath: /run/sampan/tls}
  {{- end }}
  {{- if (first .).Values.users.enabled }}
  - {name: users, mountPath: /run/sampan/users}
  {{- end }}
{{- end }}

{{/* Takes the context and the user of a client, which gets only its password and the CA. It ends with volumes. */}}
{{- define "sampan.clientPod" -}}
{{- $ := first . -}}
{{ include "sampan.pod" $ }}
volumes:
  {{- if $.Values.tls.enabled }}
  - name: tls
    secret: {secretName: {{ include "sampan.tlsSecret" $ }}, items: [{key: ca.crt, path: ca.crt}]}
  {{- end }}
  {{- if $.Values.users.enabled }}
  - name: users
    projected: {defaultMode: 0440, sources: [{ {{ include "sampan.password" . }} }]}
  {{- end }}
{{- end }}

{{/*
What the server and the restore must agree on. It ends with volumeMounts. The settings are part of the pod, so a wrong
one cannot reach the members that an upgrade has not replaced.
*/}}
{{- define "sampan.member" -}}
{{ include "sampan.container" (list . "root") }}
  - {name: SAMPAN_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: SAMPAN_DATA_DIR, value: /var/lib/sampan/data}
  {{- range $name, $value := include "sampan.settings" . | fromYaml }}
  - {name: SAMPAN_{{ upper $name | replace "-" "_" }}, value: {{ quote $value }}}
  {{- end }}
  - name: SAMPAN_INITIAL_ADVERTISE_PEER_URLS
    value: {{ include "sampan.scheme" . }}://$(SAMPAN_NAME).{{ include "sampan.domain" . }}:2380
  - name: SAMPAN_INITIAL_CLUSTER_STATE
    valueFrom:
      configMapKeyRef: {name: {{ include "sampan.name" . }}-founded, key: state, optional: true}
  {{- if eq .Values.restore "-" }}
  - {name: TMPDIR, value: /var/lib/sampan-backups}
  {{- end }}
resources: {{ toJson .Values.resources }}
volumeMounts:
  - {name: data, mountPath: /var/lib/sampan}
  {{- if .Values.users.enabled }}
  - {name: users, mountPath: /run/sampan/users}
  {{- end }}
{{- end }}

{{/* Takes settings, and returns them as flags. */}}
{{- define "sampan.flags" -}}
{{- range $name, $value := . }}
{{- $text := kindIs "slice" $value | ternary (join "," $value) (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- if trim $text }}
- {{ print "--" $name "=" $text | replace "$(" "$$(" | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{- define "sampan.settings" -}}
{{- $scheme := include "sampan.scheme" . }}
{{- $domain := include "sampan.domain" . -}}
listen-client-urls: {{ $scheme }}://0.0.0.0:2379
listen-peer-urls: {{ $scheme }}://0.0.0.0:2380
listen-metrics-urls: http://0.0.0.0:2381
initial-cluster: {{ range until (int .Values.members) -}}
  {{ if . }},{{ end }}{{ include "sampan.name" $ }}-{{ . }}={{ $scheme }}://{{ include "sampan.name" $ }}-{{ . }}.{{ $domain }}:2380
{{- end }}
alarm-file: /run/sampan/alarms/alarms.json
{{- if .Values.backup.claim }}
{{- $minutes := mul (regexFind "^[0-9]+" .Values.backup.alarmAfter) (get (dict "m" 1 "h" 60 "d" 1440) (trunc -1 .Values.backup.alarmAfter)) }}
first-backup-within: {{ min $minutes 43200 }}m
{{- end }}
{{- if .Values.queue.enabled }}
listen-kafka-address: 0.0.0.0:9092
{{- end }}
{{- if .Values.tls.enabled }}
cert-file: /run/sampan/tls/tls.crt
key-file: /run/sampan/tls/tls.key
peer-cert-file: /run/sampan/tls/tls.crt
peer-key-file: /run/sampan/tls/tls.key
peer-trusted-ca-file: /run/sampan/tls/ca.crt
peer-cert-allowed-hostname: {{ $domain }}
{{- else }}
peer-client-cert-auth: "false"
{{- end }}
{{- end }}
