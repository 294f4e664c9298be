{{/* (prefix, value). Writes nested settings as environment variables. */}}
{{- define "coordination.variables" -}}
{{- $prefix := first . }}
{{- $value := last . }}
{{- if or (kindIs "map" $value) (kindIs "slice" $value) }}
{{- range $key, $item := $value }}
{{- include "coordination.variables" (list (printf "%s__%v" $prefix $key) $item) }}
{{- end }}
{{- else if not (kindIs "invalid" $value) }}
{{- /* Kubernetes would expand $(NAME). */}}
- { name: {{ quote $prefix }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | replace "$" "$$" | quote }} }
{{- end }}
{{- end }}

{{/* (root, login, its values). The Secret of a login: "setup", "host" or "team-NAME". */}}
{{- define "coordination.secret" -}}
{{ (last .).secret | default (printf "%s-%s" (first .).Release.Name (index . 1)) }}
{{- end }}

{{/* (root, database user, broker user, pool size). The settings of a login that is mounted at /run/coordination/login, as YAML. */}}
{{- define "coordination.servers" -}}
{{- $root := first . }}
{{- $trial := $root.Values.trial.enabled }}
{{- with $root.Values.database }}
{{- $host := $trial | ternary (printf "%s-postgres" $root.Release.Name) .host }}
{{- $login := printf "Username=%s;Maximum Pool Size=%d" (index $ 1) (int (last $)) }}
Database: {{ printf "Host=%s;Port=%d;Database=%s;%s;%s" $host (int .port) .name $login .options | trimSuffix ";" | quote }}
{{- end }}
DatabasePasswordFile: /run/coordination/login/database
{{- with $root.Values.broker }}
{{- $hosts := $trial | ternary (printf "%s-rabbitmq" $root.Release.Name) (join "," .hosts) }}
{{- $virtualHost := urlquery .virtualHost | replace "+" "%20" }}
Broker: {{ printf "%s://%s@%s/%s" (.tls | ternary "amqps" "amqp") (urlquery (index $ 2)) $hosts $virtualHost | quote }}
{{- end }}
BrokerPasswordFile: /run/coordination/login/broker
Defaults: {{ quote $root.Values.defaults }}
{{- end }}

{{/* (root, the chart's settings, the user's settings, the user's variables). The environment of a host or a worker. */}}
{{- define "coordination.env" -}}
{{- $root := first . }}
{{- $metrics := $root.Values.metrics.enabled | ternary (dict "MetricsUrl" "http://0.0.0.0:9464") dict }}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name={{ $root.Release.Namespace }}" }
{{- include "coordination.variables" (list "Coordination" (mergeOverwrite $metrics (index . 1) (index . 2))) }}
{{- range concat $root.Values.shared.env (last .) }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The workers with their defaults and their component names, as JSON. */}}
{{- define "coordination.workers" -}}
{{- $workers := list }}
{{- range .Values.workers }}
{{- $worker := mergeOverwrite (deepCopy $.Values.workerDefaults) (dict "continuesFrom" list) . }}
{{- $_ := set $worker "contract" (.contract | default (printf "%s.v1" .type)) }}
{{- $_ := set $worker "definition" (.definition | default $worker.contract) }}
{{- $name := printf "agent-%s-%s" .type (trimPrefix (printf "%s." .type) $worker.definition) }}
{{- $component := regexReplaceAll "[^a-z0-9]+" (lower $name) "-" | trimSuffix "-" }}
{{- /* KEDA adds nine characters for its HorizontalPodAutoscaler, whose name must fit a label. */}}
{{- $room := int (sub 53 (len $.Release.Name)) }}
{{- if gt (len $component) $room }}
{{- $component = printf "%s-%s" (trunc (int (sub $room 9)) $component | trimSuffix "-") (sha256sum $name | trunc 8) }}
{{- end }}
{{- $workers = append $workers (set $worker "component" $component) }}
{{- end }}
{{- toJson $workers }}
{{- end }}

{{/* (values). A PromQL string with a regular expression that matches exactly these values. */}}
{{- define "coordination.anyOf" -}}
{{- $quoted := list }}
{{- range . }}{{ $quoted = append $quoted (regexQuoteMeta .) }}{{ end }}
{{- join "|" $quoted | quote }}
{{- end }}

{{/* (root, worker). The steps that a worker's Deployment can take. Without a host the query has no value, so that a scaler changes nothing. */}}
{{- define "coordination.backlog" -}}
{{- $worker := last . }}
{{- $hosts := printf "namespace=%q,app_kubernetes_io_instance=%q" (first .).Release.Namespace (first .).Release.Name }}
{{- $definitions := concat (list $worker.definition) $worker.continuesFrom ($worker.successor | empty | ternary (list "") list) }}
{{- $steps := printf "coordination_steps_backlog{%s,agent_type=%q,definition=~%s" $hosts $worker.type (include "coordination.anyOf" $definitions) }}
{{- $series := printf "%s,contract=~%s}" $steps (include "coordination.anyOf" (list $worker.contract "")) }}
{{- with $worker.continuesFrom }}
{{- $series = printf "%s or %s,kind=\"compensation\",contract=~%s}" $series $steps (include "coordination.anyOf" .) }}
{{- end }}
{{- printf "sum(max by (kind, contract, definition) (%s)) or 0 * max(coordination_steps_backlog{%s})" $series $hosts }}
{{- end }}
