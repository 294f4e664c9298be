{{- if .Values.trial.enabled }}
{{- $logins := list "setup" "host" "postgres" }}
{{- range keys .Values.teams | sortAlpha }}{{ $logins = append $logins (printf "team-%s" .) }}{{ end }}
{{- $passwords := dict }}
{{- range $logins }}
{{- /* The servers keep the passwords of their first start. */}}
{{- $generated := dict "database" (randAlphaNum 32 | b64enc) "broker" (randAlphaNum 32 | b64enc) }}
{{- $_ := set $passwords . ((lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $.Release.Name .)).data | default $generated) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "coordination.metadata" (list $ .) | nindent 2 }}
data: {{ get $passwords . | toJson }}
{{- end }}

{{- /* The definitions of Docker Compose, without the user that agents would share. */}}
{{- $definitions := .Files.Get "rabbitmq/definitions.json" | fromJson }}
{{- $admin := dict "name" "admin" "password" (b64dec $passwords.setup.broker) "tags" (list "administrator") }}
{{- $host := dict "name" "coordination-host" "password" (b64dec $passwords.host.broker) "tags" list }}
{{- $permissions := list }}
{{- range $definitions.permissions }}
{{- if ne .user "coordination-agent" }}{{ $permissions = append $permissions . }}{{ end }}
{{- end }}
{{- $_ := set $definitions "users" (list $admin $host) }}
{{- $_ := set $definitions "permissions" $permissions }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "coordination.metadata" (list $ "rabbitmq") | nindent 2 }}
data:
  definitions.json: {{ toJson $definitions | b64enc }}
{{- end }}
