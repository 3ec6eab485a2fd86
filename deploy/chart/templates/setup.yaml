{{- $services := merge (dict "pods" list) .Values.users.services }}
# Waits for the cluster, and sets up its users.
apiVersion: batch/v1
kind: Job
{{ include "sampan.metadata" (list . "-setup") }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 20
  template:
    metadata:
      labels: { {{ include "sampan.labels" . }} }
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      {{- include "sampan.clientPod" . | nindent 6 }}
      {{- if .Values.users.enabled }}
        - name: users
          projected:
            sources:
              {{- range append (keys $services | sortAlpha) "root" }}
              {{- $secret := include "sampan.password" (list $ .) | fromYaml }}
              - secret: {name: {{ quote $secret.name }}, items: [{key: {{ quote $secret.key }}, path: {{ quote . }}}]}
              {{- end }}
      initContainers:
        - name: users
          args:
            - users
            - /run/sampan/users
            {{- include "sampan.connection" . | nindent 12 }}
          {{- include "sampan.client" (list . "root") | nindent 10 }}
            - {name: users, mountPath: /run/sampan/users}
        {{- range $name, $options := $services }}
        - name: grant-{{ $name }}
          args:
            {{- concat (list "grant" $name) $options | toYaml | nindent 12 }}
            {{- include "sampan.connection" $ | nindent 12 }}
          {{- include "sampan.client" (list $ "root") | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        # This read succeeds only when the members have formed a cluster.
        - name: read
          args:
            - config
            - list
            {{- include "sampan.connection" . | nindent 12 }}
          {{- include "sampan.client" (list . "root") | nindent 10 }}
{{- if not (lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-founded")) }}
---
# Helm creates this object after the job has succeeded, and never deletes it. Each later start of a container reads it,
# so members with empty volumes neither create a new cluster nor restore a backup, even if all volumes are lost.
apiVersion: v1
kind: ConfigMap
{{ include "sampan.metadata" (list . "-founded") }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  state: existing
  scheme: {{ include "sampan.scheme" . }}
  restore: {{ quote .Values.restore }}
{{- end }}
