{{- if .Values.backup.claim }}
apiVersion: batch/v1
kind: CronJob
{{ include "sampan.metadata" (list . "-backup") }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs must not prevent all later backups.
      activeDeadlineSeconds: 43200
      template:
        {{- include "sampan.patched" (list . (include "sampan.backupPod" .)) | nindent 8 }}
{{- end }}

{{- define "sampan.backupPod" -}}
metadata:
  labels: { {{ include "sampan.labels" . }} }
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "sampan.clientPod" (list . "root") | nindent 2 }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ .Values.backup.claim }}}
  containers:
    - name: backup
      args:
        - backup
        - save
        - /var/lib/sampan-backups/{{ include "sampan.name" . }}.backup
        - --keep={{ .Values.backup.keep }}
        - --alarm-after={{ .Values.backup.alarmAfter }}
        - --messages={{ .Values.backup.messages }}
        {{- include "sampan.connection" . | nindent 8 }}
      {{- include "sampan.client" (list . "root") | nindent 6 }}
        - {name: backups, mountPath: /var/lib/sampan-backups}
{{- end }}
