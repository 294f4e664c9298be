{{- $trial := .Values.trial.enabled }}
{{- $management := $trial | ternary (printf "http://%s-rabbitmq:15672" .Release.Name) .Values.broker.management }}
{{- $management = replace "://" (printf "://%s@" (urlquery .Values.setup.brokerUser)) $management }}

{{- /* Every option is passed, so that a team has exactly the rights that the values list. */}}
{{- $steps := list (dict "name" "migrate" "args" (list "migrate")) }}
{{- range $name, $team := .Values.teams }}
{{- $voters := $team.voters | default list }}
{{- $agents := $team.agents | default list }}
{{- range $.Values.workers }}
{{- if and (eq .team $name) (not (has .type $voters)) }}{{ $agents = append $agents .type }}{{ end }}
{{- end }}
{{- $args := list "teams" "add" $name "--tenant" ($team.tenant | default "default") (printf "--for-people=%t" (not (empty $team.forPeople))) }}
{{- range $option, $items := dict "agents" (uniq $agents) "voters" $voters "locks" $team.locks "publishes" $team.publishes "subscribes" $team.subscribes }}
{{- $args = concat $args (list (printf "--%s" $option) (join "," $items)) }}
{{- end }}
{{- $args = concat $args (list "--passwords" "/run/coordination/team" "--management" $management) }}
{{- $args = concat $args (list "--management-password-file" "/run/coordination/login/broker") }}
{{- $login := printf "team-%s" $name }}
{{- $steps = append $steps (dict "name" $login "args" $args "secret" (include "coordination.secret" (list $ $login $team))) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A hook would run before the trial's servers and Secrets exist, so there the new pods wait for an ordinary job. */}}
  {{- include "coordination.metadata" (list $ ($trial | ternary (printf "setup-%d" .Release.Revision) "setup")) | nindent 2 }}
  {{- if not $trial }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  {{- end }}
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
  template:
    metadata:
      labels: {{- include "coordination.selector" (list $ "setup") | nindent 8 }}
      annotations: {{ toJson .Values.pod.annotations }}
    spec:
      {{- include "coordination.pod" . | nindent 6 }}
      restartPolicy: Never
      volumes:
        - name: login
          secret: { secretName: {{ include "coordination.secret" (list $ "setup" .Values.setup) | quote }} }
        {{- range rest $steps }}
        - name: {{ .name }}
          secret: { secretName: {{ quote .secret }} }
        {{- end }}
        {{- include "coordination.secretVolumes" .Values.shared.secrets | indent 8 }}
      {{- $settings := include "coordination.servers" (list $ .Values.setup.databaseUser .Values.setup.brokerUser 10) | fromYaml }}
      {{- /* Init containers run in sequence, and a pod needs one other container. */}}
      {{- range $kind, $containers := dict "initContainers" (initial $steps) "containers" (list (last $steps)) }}
      {{ $kind }}:
        {{- range $containers }}
        - name: {{ .name }}
          {{- include "coordination.container" (list $ $.Values.image) | nindent 10 }}
          args: {{ concat .args (list "--connect-timeout" ($trial | ternary "600" "60")) | toJson }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            {{- include "coordination.variables" (list "Coordination" $settings) | indent 12 }}
            {{- range $.Values.shared.env }}
            - {{ toJson . }}
            {{- end }}
          resources: {{ toJson $.Values.host.resources }}
          volumeMounts:
            - { name: login, mountPath: /run/coordination/login, readOnly: true }
            {{- if .secret }}
            - { name: {{ .name }}, mountPath: /run/coordination/team, readOnly: true }
            {{- end }}
            {{- include "coordination.secretMounts" $.Values.shared.secrets | indent 12 }}
        {{- end }}
      {{- end }}
