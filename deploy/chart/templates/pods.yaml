{{- if .Values.pods.enabled }}
{{- $role := print (include "sampan.name" .) "-pods-" .Release.Namespace }}
{{- $labels := print (include "sampan.labels" .) ", app.kubernetes.io/component: pods" }}
apiVersion: v1
kind: ServiceAccount
{{ include "sampan.metadata" (list . "-pods") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
rules:
  - {apiGroups: [""], resources: [pods, nodes, events], verbs: [list, watch]}
  {{- if .Values.pods.repair }}
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "sampan.name" . }}-pods, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: v1
kind: Service
{{ include "sampan.metadata" (list . "-pods") }}
spec:
  clusterIP: None
  selector: { {{ $labels }} }
  ports: [{name: pods, port: 2392}]
---
apiVersion: apps/v1
kind: Deployment
{{ include "sampan.metadata" (list . "-pods") }}
spec:
  # One instance is active. The standby takes over if the node of the active instance fails.
  replicas: 2
  selector:
    matchLabels: { {{ $labels }} }
  template:
    {{- include "sampan.patched" (list . (include "sampan.followerPod" .)) | nindent 4 }}
{{- end }}

{{- define "sampan.followerPod" -}}
metadata:
  labels: { {{ include "sampan.labels" . }}, app.kubernetes.io/component: pods }
spec:
  serviceAccountName: {{ include "sampan.name" . }}-pods
  {{- include "sampan.clientPod" (list . "pods") | nindent 2 }}
  containers:
    - name: sampan
      args:
        {{- concat (list "pods" "follow") .Values.pods.args | toYaml | nindent 8 }}
        {{- include "sampan.connection" . | nindent 8 }}
        - --listen-metrics-address=0.0.0.0:2392
        {{- if .Values.pods.repair }}
        - --repair
        {{- end }}
      {{- include "sampan.client" (list . "pods") | nindent 6 }}
      ports: [{name: metrics, containerPort: 2392}]
      livenessProbe:
        httpGet: {path: /livez, port: metrics}
        timeoutSeconds: 10
        failureThreshold: 6
{{- end }}
