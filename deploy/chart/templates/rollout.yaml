{{- $name := include "sampan.name" . }}
{{- $pods := list }}
{{- range until 9 }}{{ $pods = append $pods (print $name "-" .) }}{{ end }}
{{- if dig "create" true (.Values.rbac | default dict) }}
apiVersion: v1
kind: ServiceAccount
{{ include "sampan.metadata" (list . "-rollout") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "sampan.metadata" (list . "-rollout") }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-founded], verbs: [get]}
  # Kubernetes cannot limit this verb to a name.
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "sampan.metadata" (list . "-rollout") }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ .Release.Namespace | quote }}}
---
{{- end }}
# Replaces outdated members when that is safe, and creates the ConfigMap {{ $name }}-founded.
apiVersion: apps/v1
kind: Deployment
{{ include "sampan.metadata" (list . "-rollout") }}
spec:
  strategy: {type: Recreate}
  # The pod is ready when all members are ready and up to date, which can take hours.
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: { {{ include "sampan.labels" . }}, app.kubernetes.io/component: rollout }
  template:
    {{- include "sampan.patched" (list . (include "sampan.rolloutPod" .)) | nindent 4 }}

{{- define "sampan.rolloutPod" -}}
metadata:
  labels: { {{ include "sampan.labels" . }}, app.kubernetes.io/component: rollout }
  annotations:
    # A change of the members replaces this pod, so `helm --wait` waits for its result.
    sampan/members: {{ include "sampan.memberPod" . | sha256sum | quote }}
spec:
  serviceAccountName: {{ include "sampan.name" . }}-rollout
  {{- include "sampan.pod" . | nindent 2 }}
  containers:
    - name: rollout
      args:
        - pods
        - roll
        - {{ .Release.Namespace | quote }}
        - {{ include "sampan.name" . }}
        - --listen-metrics-address=0.0.0.0:2392
      {{- include "sampan.container" (list . "") | nindent 6 }}
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {memory: 256Mi}
      readinessProbe:
        httpGet: {path: /readyz, port: 2392}
        periodSeconds: 2
{{- end }}
