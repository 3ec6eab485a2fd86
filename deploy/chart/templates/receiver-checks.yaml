{{- /*
Refuses the receivers that the server refuses (ReceiverFile.cs), because they stop each member at its next restart.
The schema does not have these rules: its errors quote values, and an address can contain a secret.
*/}}
{{- range $name, $given := .Values.alarms.receivers }}
  {{- if or (eq $name "log") (not (regexMatch "^[A-Za-z0-9._-]{1,128}$" $name)) }}
    {{- fail "A name in alarms.receivers has at most 128 letters, digits, dots, hyphens and underscores, and is not log." }}
  {{- end }}

  {{- $path := print "alarms.receivers." $name }}
  {{- $receiver := dict "type" "" "url" "" "token" "" "secret" "" "keyword" "" "mention" list "mentionall" false }}
  {{- $kinds := dict "string" "a string" "slice" "a list" "bool" "true or false" }}
  {{- range $key, $value := $given }}
    {{- $kind := kindOf (get $receiver (lower $key)) }}
    {{- if not (hasKey $receiver (lower $key)) }}
      {{- fail (print $path " has an unknown setting; use type, url, token, secret, keyword, mention and mentionAll.") }}
    {{- else if not (kindIs $kind $value) }}
      {{- fail (printf "%s.%s must be %s." $path $key (get $kinds $kind)) }}
    {{- else if eq $kind "string" }}
      {{- $value = trim $value }}
    {{- end }}
    {{- $_ := set $receiver (lower $key) $value }}
  {{- end }}

  {{- with $receiver }}
    {{- $type := lower .type }}
    {{- $address := `^(?i)https?://([^/?#]*@)?(\[[^\]]+\]|[\pL\pN_.-]+)(:[0-9]{0,5})?([/?#]|$)` }}
    {{- $port := regexReplaceAll $address (regexFind $address .url) "$3" | trimPrefix ":" | atoi }}
    {{- if not (has $type (list "dingtalk" "wecom" "feishu" "slack" "webhook")) }}
      {{- fail (print $path ".type must be dingtalk, wecom, feishu, slack or webhook.") }}
    {{- else if and (or .url (ne $type "dingtalk")) (or (not (regexMatch $address .url)) (gt $port 65535)) }}
      {{- fail (print $path ".url must be a valid address that begins with http:// or https://.") }}
    {{- else if and (eq $type "dingtalk") (not .token) (not (contains "access_token=" (lower .url))) }}
      {{- fail (print $path ".token is missing; it is the access_token in the address of the robot.") }}
    {{- else if and (or .secret .keyword) (not (has $type (list "dingtalk" "feishu"))) }}
      {{- fail (print $path " has a secret or keyword; only the types dingtalk and feishu have them.") }}
    {{- else if and .token (not (has $type (list "dingtalk" "webhook"))) }}
      {{- fail (print $path ".token is only for the types dingtalk and webhook; put the whole address into url.") }}
    {{- else if and (eq $type "webhook") (or .mention .mentionall) }}
      {{- fail (print $path " is a webhook; only chat services have mention and mentionAll.") }}
    {{- else if regexMatch "(?s).{101}" .keyword }}
      {{- fail (print $path ".keyword can have at most 100 characters.") }}
    {{- end }}
    {{- range .mention }}
      {{- if not (kindIs "string" .) }}
        {{- fail (print $path ".mention must have strings; put phone numbers in quotes.") }}
      {{- else if and (has $type (list "feishu" "slack")) (not (regexMatch "^[A-Za-z0-9_-]+$" (trim .))) }}
        {{- fail (print $path ".mention must have user IDs, such as U024BE7LH for Slack or ou_18eac8 for Feishu.") }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
