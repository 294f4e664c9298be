{{/* (root, component, user id, ports by name). A server's Service, and its StatefulSet up to the pod's containers and volumes. */}}
{{- define "coordination.trialServer" -}}
{{- $root := first . }}
{{- $self := slice . 0 2 }}
apiVersion: v1
kind: Service
metadata: {{- include "coordination.metadata" $self | nindent 2 }}
spec:
  selector: {{- include "coordination.selector" $self | nindent 4 }}
  ports:
    {{- range $name, $port := last . }}
    - { name: {{ $name }}, port: {{ $port }} }
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "coordination.metadata" $self | nindent 2 }}
spec:
  serviceName: {{ $root.Release.Name }}-{{ last $self }}
  selector:
    matchLabels: {{- include "coordination.selector" $self | nindent 6 }}
  {{- with $root.Values.trial.storage }}
  # The passwords are deleted with the release, and the data is useless without them.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ . }} } }
  {{- end }}
  template:
    metadata:
      labels: {{- include "coordination.selector" $self | nindent 8 }}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      imagePullSecrets: {{ toJson $root.Values.imagePullSecrets }}
      securityContext:
        runAsNonRoot: true
        runAsUser: {{ index . 2 }}
        runAsGroup: 999
        fsGroup: 999
        # Both servers refuse some of their files if the group may write them.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
{{- end }}
