{{/* The pod template of the members. */}}
{{- define "sampan.memberPod" -}}
metadata:
  labels: { {{ include "sampan.memberLabels" . }} }
spec:
  {{- include "sampan.pod" . | nindent 2 }}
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
      args:
        - backup
        - restore
        - --once
        {{- include "sampan.flags" (pick .Values.settings "initial-cluster-token" "kafka-skip-offsets") | nindent 8 }}
        {{- if eq .Values.restore "-" }}
        - "-"
      stdin: true
      stdinOnce: true
        {{- else }}
        - {{ print "/var/lib/sampan-backups/" .Values.restore | quote }}
        {{- end }}
      {{- include "sampan.member" . | nindent 6 }}
        - {name: backups, mountPath: /var/lib/sampan-backups}
  {{- end }}
  containers:
    - name: sampan
      args:
        - server
        - --advertise-client-urls={{ include "sampan.scheme" . }}://$(SAMPAN_NAME).{{ include "sampan.domain" . }}:2379
        {{- include "sampan.flags" .Values.settings | nindent 8 }}
      {{- include "sampan.member" . | nindent 6 }}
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
      # The next member can stop as soon as this one is ready, so it must have all its replicas by then.
      readinessProbe:
        httpGet: {path: "/readyz?include=caught_up", port: metrics}
        periodSeconds: 5
        timeoutSeconds: 10
  volumes:
    {{- if .Values.users.enabled }}
    - name: users
      projected:
        defaultMode: 0440
        sources:
          {{- with include "sampan.passwords" . }}
          # No user is named here, so running pods receive a new one.
          - secret: {name: {{ quote . }}}
          {{- else }}
          {{- range append (include "sampan.services" . | fromJson | keys | sortAlpha) "root" }}
          - {{ include "sampan.password" (list $ .) }}
          {{- end }}
          {{- end }}
          - configMap: {name: {{ include "sampan.name" . }}-grants}
    {{- end }}
    - name: alarms
      secret: {secretName: {{ .Values.alarms.existingSecret | default (print (include "sampan.name" .) "-alarms") }}, defaultMode: 0440}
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
{{- end }}
