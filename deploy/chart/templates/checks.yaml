{{- /* Refuses values that would be ignored, or would harm the running cluster. */}}
{{- with .Values }}
  {{- if gt (len (compact (list .tls.issuerRef .tls.existingSecret (not .tls.enabled)))) 1 }}
    {{- fail "Set only one of tls.issuerRef, tls.existingSecret and tls.enabled=false." }}
  {{- else if and .alarms.receivers .alarms.existingSecret }}
    {{- fail "Set only one of alarms.receivers and alarms.existingSecret." }}
  {{- else if and (not .users.enabled) (or .users.services .users.existingSecret) }}
    {{- fail "users.services and users.existingSecret require users.enabled." }}
  {{- else if and (not .pods.enabled) (or .pods.repair .pods.args) }}
    {{- fail "pods.repair and pods.args require pods.enabled." }}
  {{- else if and (.task).member (not (.task).args) }}
    {{- fail "task.member requires task.args." }}
  {{- else if and (.task).member (not (regexMatch (print "^" (include "sampan.name" $) "-[0-8]$") (.task).member)) }}
    {{- fail (printf "task.member is '%s'; use the name of a member, such as %s-0." (.task).member (include "sampan.name" $)) }}
  {{- else if regexMatch "^(/|~/|[.][.]/)" .restore }}
    {{- fail (printf "restore is '%s'; use the name of a file in backup.claim, such as '%s'." .restore (base .restore)) }}
  {{- else if and .restore (ne .restore "-") (not .backup.claim) }}
    {{- fail (printf "restore is '%s'; a file requires backup.claim." .restore) }}
  {{- end }}
{{- end }}

{{- $tag := toString .Values.image.tag }}
{{- if and (regexMatch `^0[.][0-4][.][0-9]+$` $tag) (ne $tag .Chart.AppVersion) }}
  {{- fail (printf "image.tag is %s, which needs other settings than this chart gives; use %s, or the chart of that version."
    $tag .Chart.AppVersion) }}
{{- end }}

{{- /* With --reuse-values, the default of the previous chart is among the values. */}}
{{- if .Values.settings.defaults }}
  {{- fail "settings has 'defaults', which members do not know; remove it from your values, or pass --set settings.defaults= with --reuse-values." }}
{{- end }}

{{- range keys .Values.users.services }}
  {{- if or (has . (list "root" "pods")) (not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" .)) }}
    {{- fail (printf "users.services has '%s'; a name has a to z, 0 to 9 and hyphens, and is not root or pods." .) }}
  {{- end }}
{{- end }}

{{- range $user, $options := .Values.users.services }}
  {{- $option := `--(send|handle|tenants|config|saga|topic-prefix|to|service)[= ][\w.:-]+|--(keys|scheduler|lock|root)[= ]\S+` }}
  {{- if not (regexMatch (printf "^(( |^)(%s))*$" $option) (join " " $options)) }}
    {{- fail (printf "users.services.%s is %v; use --send, --handle, --keys, --tenants, --config, --saga, --scheduler, --lock, --topic-prefix, --root, --to and --service, each with a value."
      $user $options) }}
  {{- end }}
{{- end }}

{{- range $key := list "containers" "initContainers" "volumes" }}
  {{- if hasKey (($.Values.podPatch).spec | default dict) $key }}
    {{- fail (printf "podPatch.spec has '%s', which would replace those of the chart; leave it out." $key) }}
  {{- end }}
{{- end }}

{{- if and .Values.tls.issuerRef (lookup "v1" "Secret" .Release.Namespace (include "sampan.tlsSecret" .)).immutable }}
  {{- fail (printf "tls.issuerRef is set, but cert-manager cannot update the generated secret %s; let it write another one, and set tls.existingSecret."
    (include "sampan.tlsSecret" .)) }}
{{- end }}

{{- if and .Values.restore (ne .Values.restore "-") (gt (int .Values.members) 1) .Values.spreadBy }}
  {{- with (lookup "v1" "PersistentVolumeClaim" .Release.Namespace .Values.backup.claim).spec }}
    {{- if not (or (has "ReadWriteMany" .accessModes) (has "ReadOnlyMany" .accessModes)) }}
      {{- fail (printf "restore needs the claim %s on all nodes, but it is %v; restore with members=1, and then add members."
        $.Values.backup.claim .accessModes) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $own := keys (include "sampan.settings" . | fromYaml) }}
{{- $ofPods := list "name" "data-dir" "advertise-client-urls" "initial-advertise-peer-urls" "initial-cluster-state" }}
{{- range concat $own $ofPods (ternary (list "users-dir") list .Values.users.enabled) }}
  {{- if hasKey $.Values.settings . }}
    {{- fail (printf "settings has '%s', which the chart sets itself; leave it out." .) }}
  {{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "sampan.name" .) }}
  {{- /* No chart records its version, but 0.2 lacks the first annotation, and only 0.3 has the second. */}}
  {{- if or (not (hasKey (.metadata.annotations | default dict) "sampan/scheme"))
    (hasKey (.spec.template.metadata.annotations | default dict) "sampan/passwords") }}
    {{- fail (printf "The StatefulSet %s is from a chart before 0.4, whose members cannot run beside this version; first upgrade to the chart and the image of 0.4, and run `sampan upgrade finish`."
      .metadata.name) }}
  {{- end }}
  {{- if and .spec.replicas (not (has (int (sub $.Values.members .spec.replicas)) (list -1 0 1))) }}
    {{- fail (printf "members is %v, but the cluster has %v; change it by one at a time, after `sampan member add` or `remove`."
      $.Values.members .spec.replicas) }}
  {{- end }}
  {{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
  {{- if and (ne $size $.Values.storage.size) (eq (regexFind "[A-Za-z]*$" $size) (regexFind "[A-Za-z]*$" $.Values.storage.size)) }}
    {{- fail (printf "storage.size is %s, but the StatefulSet has %s; enlarge its claims, and run `kubectl delete statefulset %s --cascade=orphan` first."
      $.Values.storage.size $size .metadata.name) }}
  {{- end }}
{{- end }}

{{- with (lookup "v1" "ConfigMap" .Release.Namespace (print (include "sampan.name" .) "-founded")).data }}
  {{- if ne .scheme (include "sampan.scheme" $) }}
    {{- fail (printf "tls.enabled is %v, but the members use %s; to change it, restore a backup into a new release."
      $.Values.tls.enabled .scheme) }}
  {{- else if and $.Values.restore (or $.Release.IsInstall (ne .restore $.Values.restore)) }}
    {{- fail (printf "restore is '%s', but the cluster exists; first uninstall it, and delete its volumes and the ConfigMap %s-founded."
      $.Values.restore (include "sampan.name" $)) }}
  {{- end }}
{{- end }}
