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
  # A rolling update would stop a working member while another one is down. See rollout.yaml.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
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
