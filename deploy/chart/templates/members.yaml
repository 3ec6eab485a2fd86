apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "sampan.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{ include "sampan.memberLabels" . }} }
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "sampan.metadata" (list . "") }}
  annotations:
    sampan/scheme: {{ include "sampan.scheme" . }}
    sampan/restore: {{ quote .Values.restore }}
spec:
  serviceName: {{ include "sampan.name" . }}
  replicas: {{ if (.Values.task).member }}0{{ else }}{{ .Values.members }}{{ end }}
  # The first start needs all members at the same time.
  podManagementPolicy: Parallel
  {{- $stored := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "sampan.name" .) }}
  {{- if and (($stored.spec).updateStrategy).rollingUpdate (not (hasKey ($stored.metadata.annotations | default dict) "sampan/scheme")) }}
  {{- if ne (int $stored.status.readyReplicas) (int $stored.spec.replicas) }}
    {{- fail (printf "A member is not ready, so a rolling update would stop the cluster. Repair it, or first run: kubectl patch statefulset %s -p '%s'"
      $stored.metadata.name `{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}`) }}
  {{- end }}
  # Version 0.2 left this field to its default. A server-side apply can remove it only after it has set it once.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- else }}
  # A rolling update would stop a working member while another one is down. See rollout.yaml.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- end }}
  selector:
    matchLabels: { {{ include "sampan.memberLabels" . }} }
  template:
    {{- include "sampan.patched" (list . (include "sampan.memberPod" .)) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
