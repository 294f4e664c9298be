{{- $labels := .Values.metrics.labels }}
{{- if .Values.metrics.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{ merge (include "coordination.metadata" (list $ "metrics") | fromYaml) (dict "labels" $labels) | toJson }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: coordination
      app.kubernetes.io/instance: {{ quote .Release.Name }}
  # The query of a ScaledObject selects by this label.
  podTargetLabels: [app.kubernetes.io/instance]
  podMetricsEndpoints:
    - { port: metrics, interval: 15s }
{{- end }}
{{- if .Values.metrics.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{ merge (include "coordination.metadata" (list $ "alerts") | fromYaml) (dict "labels" $labels) | toJson }}
spec: {{- .Files.Get "prometheus/alerts.yml" | nindent 2 }}
{{- end }}
{{- if .Values.metrics.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "coordination.metadata" (list $ "dashboard") | nindent 2 }}
    grafana_dashboard: "1"
data: {{- (.Files.Glob "grafana/coordination.json").AsConfig | nindent 2 }}
{{- end }}
