{{- $settings := merge (include "sampan.settings" . | fromYaml) .Values.settings | toYaml }}
apiVersion: v1
kind: ConfigMap
{{ include "sampan.metadata" (list . "-settings") }}
data:
  sampan.yaml: |
    {{- $settings | nindent 4 }}
---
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
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.members }}
  # The first start needs all members at the same time. Upgrades still replace one pod after the other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { {{ include "sampan.memberLabels" . }} }
  template:
    metadata:
      labels: { {{ include "sampan.memberLabels" . }} }
      annotations:
        # Members reload certificates and receivers, but not their settings.
        sampan/settings: {{ sha256sum $settings | quote }}
    spec:
      {{- include "sampan.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      # A leader transfers its leadership before it stops.
      terminationGracePeriodSeconds: 60
      {{- if .Values.spreadBy }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.spreadBy }}
              labelSelector:
                matchLabels: { {{ include "sampan.memberLabels" . }} }
      {{- end }}
      {{- if .Values.restore }}
      initContainers:
        - name: restore
          {{- if eq .Values.restore "-" }}
          args: [backup, restore, --once, "-"]
          stdin: true
          stdinOnce: true
          {{- else }}
          args: [backup, restore, --once, {{ print "/var/lib/sampan-backups/" .Values.restore | quote }}]
          {{- end }}
          {{- include "sampan.member" . | nindent 10 }}
            - {name: backups, mountPath: /var/lib/sampan-backups}
      {{- end }}
      containers:
        - name: sampan
          args:
            - server
            - --advertise-client-urls={{ include "sampan.scheme" . }}://$(SAMPAN_NAME).{{ include "sampan.domain" . }}:2379
          {{- include "sampan.member" . | nindent 10 }}
            - {name: alarms, mountPath: /run/sampan/alarms}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /run/sampan/tls}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- if .Values.queue.enabled }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
          # Reading a large log can take minutes. Until then, the port does not answer.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          # Kubernetes stops the next member as soon as this one is ready, so it must have all its replicas by then.
          readinessProbe:
            httpGet: {path: "/readyz?include=caught_up", port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
      volumes:
        - name: settings
          configMap: {name: {{ .Release.Name }}-settings}
        - name: alarms
          secret: {secretName: {{ .Values.alarms.existingSecret | default (print .Release.Name "-alarms") }}, defaultMode: 0440}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: {secretName: {{ include "sampan.tlsSecret" . }}, defaultMode: 0440}
        {{- end }}
        {{- if eq .Values.restore "-" }}
        - name: backups
          emptyDir: {}
        {{- else if .Values.restore }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ .Values.backup.claim }}, readOnly: true}
        {{- end }}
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
