# The names of the members.
apiVersion: v1
kind: Service
{{ include "sampan.metadata" (list . "") }}
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { {{ include "sampan.memberLabels" . }} }
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
# One address for the members that are ready.
apiVersion: v1
kind: Service
{{ include "sampan.metadata" (list . "-client") }}
spec:
  selector: { {{ include "sampan.memberLabels" . }} }
  ports:
    - {name: client, port: 2379}
    {{- if .Values.queue.enabled }}
    - {name: kafka, port: 9092}
    {{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "sampan.metadata" (list . "") }}
spec:
  podSelector:
    matchLabels: { {{ include "sampan.memberLabels" . }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: { {{ include "sampan.memberLabels" . }} }
    - ports: [{port: 2379}, {port: 9092}]
      from:
        - podSelector:
            matchLabels: { {{ include "sampan.labels" . }} }
        {{- range .Values.networkPolicy.clients }}
        - {{ toJson . }}
        {{- end }}
    - ports: [{port: 2381}]
      from:
        - podSelector:
            matchLabels: { {{ include "sampan.labels" . }} }
        {{- range .Values.networkPolicy.monitoring }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "sampan.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge (printf "{%s}" (include "sampan.labels" .) | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: { {{ include "sampan.labels" . }} }
  # The rules of alerts.yaml select the job sampan.
  endpoints:
    - port: metrics
      relabelings: [{targetLabel: job, replacement: sampan}]
    {{- if .Values.pods.enabled }}
    - port: pods
      relabelings: [{targetLabel: job, replacement: sampan-pods}]
    {{- end }}
{{- end }}
