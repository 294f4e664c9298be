{{/* What all pods share. A template that takes a list has the root context as its first item. */}}

{{/* (root, component) */}}
{{- define "coordination.selector" -}}
app.kubernetes.io/name: coordination
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . | quote }}
{{- end }}

{{/* (root, component) */}}
{{- define "coordination.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
labels:
  {{- include "coordination.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{- define "coordination.pod" -}}
# The variables of a Service named coordination-* would look like settings.
enableServiceLinks: false
{{- with .Values.pod.serviceAccountName }}
serviceAccountName: {{ . | quote }}
{{- else }}
automountServiceAccountToken: false
{{- end }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.pod.nodeSelector }}
tolerations: {{ toJson .Values.pod.tolerations }}
securityContext: {{ toJson .Values.pod.securityContext }}
{{- end }}

{{/* (root, image) */}}
{{- define "coordination.container" -}}
image: {{ last . | quote }}
imagePullPolicy: {{ (first .).Values.imagePullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* (root, component). An old pod stops only after its replacement has become ready. */}}
{{- define "coordination.rollout" -}}
minReadySeconds: 5
strategy:
  rollingUpdate: { maxUnavailable: 0, maxSurge: 25% }
selector:
  matchLabels: {{- include "coordination.selector" . | nindent 4 }}
{{- end }}

{{/* (root, component) */}}
{{- define "coordination.spread" -}}
topologySpreadConstraints:
  {{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
  - topologyKey: {{ $key }}
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{- include "coordination.selector" $ | nindent 8 }}
  {{- end }}
{{- end }}

{{/* (root, component) */}}
{{- define "coordination.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "coordination.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  # A broker outage makes every worker unready, and must not block the drain of a node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "coordination.selector" . | nindent 6 }}
{{- end }}

{{/* (root, the path of the readiness probe). A C# worker does not listen while it waits for its tables. */}}
{{- define "coordination.probes" -}}
ports:
  - { name: http, containerPort: 8080 }
  {{- if (first .).Values.metrics.enabled }}
  - { name: metrics, containerPort: 9464 }
  {{- end }}
startupProbe:
  httpGet: { path: /health/live, port: 8080 }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  httpGet: { path: /health/live, port: 8080 }
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: { path: {{ last . }}, port: 8080 }
  periodSeconds: 5
  timeoutSeconds: 5
{{- end }}

{{/* The name of a Secret may be too long for a volume. */}}
{{- define "coordination.secretVolumes" -}}
{{- range uniq . }}
- name: secret-{{ sha256sum . | trunc 12 }}
  secret: { secretName: {{ quote . }} }
{{- end }}
{{- end }}

{{- define "coordination.secretMounts" -}}
{{- range uniq . }}
- { name: secret-{{ sha256sum . | trunc 12 }}, mountPath: /run/secrets/{{ . }}, readOnly: true }
{{- end }}
{{- end }}
