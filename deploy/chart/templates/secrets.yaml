{{- /*
Generated secrets outlast the release, as its volumes do. They are immutable, so that a tool that renders the chart
without access to the cluster gets an error, instead of locking out all clients with new values.
*/}}
{{- if not .Values.alarms.existingSecret }}
---
apiVersion: v1
kind: Secret
{{ include "sampan.metadata" (list . "-alarms") }}
data:
  alarms.json: {{ .Values.alarms.receivers | default dict | toJson | b64enc }}
{{- end }}

{{- $users := append (include "sampan.services" . | fromJson | keys | sortAlpha) "root" }}
{{- if and .Values.users.enabled (not .Values.users.existingSecret) }}
{{- $passwords := dict }}
{{- range $users }}
{{- $stored := lookup "v1" "Secret" $.Release.Namespace (print (include "sampan.name" $) "-user-" .) }}
{{- $_ := set $passwords . (($stored.data).password | default (randAlphaNum 32 | b64enc)) }}
---
apiVersion: v1
kind: Secret
{{ include "sampan.metadata" (list $ (print "-user-" .)) }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data: {password: {{ get $passwords . | quote }}}
{{- end }}
{{- if include "sampan.passwords" . }}
---
apiVersion: v1
kind: Secret
{{ include "sampan.metadata" (list . "-passwords") }}
data: {{ toJson $passwords }}
{{- end }}
{{- end }}

{{- if .Values.users.enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "sampan.metadata" (list . "-grants") }}
data:
  # Members ignore other keys of users.existingSecret.
  .users: {{ join " " $users | quote }}
  {{- range $user, $options := include "sampan.services" . | fromJson }}
  {{ $user }}.grant: {{ join "\n" $options | toJson }}
  {{- end }}
{{- end }}

{{- $domain := include "sampan.domain" . }}
{{- $client := print (include "sampan.name" .) "-client" }}
{{- $service := print $client "." .Release.Namespace }}
{{- $names := list $domain (print "*." $domain) $client $service (print $service ".svc") }}
{{- $names = append $names (print $service ".svc." .Values.clusterDomain) }}
{{- if .Values.tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "sampan.metadata" (list . "") }}
spec:
  secretName: {{ include "sampan.tlsSecret" . }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ $client }}
  dnsNames: {{ toJson $names }}
  usages: [digital signature, key encipherment, server auth, client auth]
{{- else if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $files := (lookup "v1" "Secret" .Release.Namespace (include "sampan.tlsSecret" .)).data }}
{{- if not $files }}
{{- $authority := genCA (print (include "sampan.name" .) "-ca") 3650 }}
{{- $own := genSignedCert $client nil (append $names "localhost") 3650 $authority }}
{{- $files = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key) }}
{{- end }}
---
apiVersion: v1
kind: Secret
{{ include "sampan.metadata" (list . "-tls") }}
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
immutable: true
data: {{ toJson $files }}
{{- end }}
