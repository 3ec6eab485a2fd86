{{- if (.Values.task).args }}
{{- $pod := include "sampan.patched" (list . (include "sampan.taskPod" .)) }}
apiVersion: batch/v1
kind: Job
{{ include "sampan.metadata" (list . (print "-task-" (sha256sum $pod | trunc 5))) }}
spec:
  # The first attempts fail while the member is still stopping.
  backoffLimit: {{ if (.Values.task).member }}6{{ else }}0{{ end }}
  template:
    {{- $pod | nindent 4 }}
{{- end }}

{{- define "sampan.taskPod" -}}
metadata:
  labels: { {{ include "sampan.labels" . }}, app.kubernetes.io/component: task }
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "sampan.pod" . | nindent 2 }}
  volumes:
    {{- with .Values.backup.claim }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ . }}}}
    {{- end }}
    {{- with (.Values.task).member }}
    - {name: member, persistentVolumeClaim: {claimName: data-{{ . }}}}
    {{- end }}
  containers:
    - name: task
      args: {{ toStrings (.Values.task).args | toJson }}
      {{- include "sampan.container" (list . "") | nindent 6 }}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        {{- if .Values.backup.claim }}
        - {name: backups, mountPath: /var/lib/sampan-backups}
        {{- end }}
        {{- if (.Values.task).member }}
        - {name: member, mountPath: /var/lib/sampan}
        {{- end }}
{{- end }}
