{{- if .Values.trial.enabled }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "coordination.metadata" (list $ "rabbitmq") | nindent 2 }}
data: {{- (.Files.Glob "rabbitmq/coordination.conf").AsConfig | nindent 2 }}
---
{{- include "coordination.trialServer" (list $ "rabbitmq" 999 (dict "amqp" 5672 "management" 15672)) }}
      containers:
        - name: rabbitmq
          {{- include "coordination.container" (list $ .Values.trial.rabbitmqImage) | nindent 10 }}
          readinessProbe:
            tcpSocket: { port: 5672 }
            periodSeconds: 5
          resources:
            requests: { cpu: 200m, memory: 256Mi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq }
            - { name: tmp, mountPath: /tmp }
            - { name: settings, mountPath: /etc/rabbitmq/conf.d/20-coordination.conf, subPath: coordination.conf, readOnly: true }
            - { name: definitions, mountPath: /run/coordination, readOnly: true }
      volumes:
        {{- if not .Values.trial.storage }}
        - { name: data, emptyDir: {} }
        {{- end }}
        - { name: tmp, emptyDir: {} }
        - name: settings
          configMap: { name: {{ .Release.Name }}-rabbitmq }
        - name: definitions
          secret: { secretName: {{ .Release.Name }}-rabbitmq }
{{- end }}
