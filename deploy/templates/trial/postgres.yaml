{{- if .Values.trial.enabled }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "coordination.metadata" (list $ "postgres") | nindent 2 }}
data:
  {{- (.Files.Glob "postgres/10-roles.sh").AsConfig | nindent 2 }}
  20-teams.sql: |
    alter role coordination_owner createrole;
    grant pg_signal_backend to coordination_owner;
---
{{- include "coordination.trialServer" (list $ "postgres" .Values.trial.postgresUid (dict "postgres" 5432)) }}
      containers:
        - name: postgres
          {{- include "coordination.container" (list $ .Values.trial.postgresImage) | nindent 10 }}
          args: [postgres, -c, max_connections=300]
          env:
            - { name: POSTGRES_PASSWORD_FILE, value: /run/coordination/postgres-admin }
            - { name: PGDATA, value: /var/lib/postgresql/data/pgdata }
          # During its first start the server listens only on its socket.
          readinessProbe:
            exec: { command: [pg_isready, --quiet, --host=127.0.0.1, --username=postgres] }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 200m, memory: 256Mi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
            - { name: socket, mountPath: /var/run/postgresql }
            - { name: tmp, mountPath: /tmp }
            - { name: shm, mountPath: /dev/shm }
            - { name: scripts, mountPath: /docker-entrypoint-initdb.d, readOnly: true }
            - { name: passwords, mountPath: /run/coordination, readOnly: true }
      volumes:
        {{- if not .Values.trial.storage }}
        - { name: data, emptyDir: {} }
        {{- end }}
        - { name: socket, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        - { name: shm, emptyDir: { medium: Memory, sizeLimit: 256Mi } }
        - name: scripts
          configMap: { name: {{ .Release.Name }}-postgres }
        - name: passwords
          projected:
            sources:
              {{- range $login, $file := dict "postgres" "postgres-admin" "setup" "database-owner" "host" "database-app" }}
              - secret: { name: {{ $.Release.Name }}-{{ $login }}, items: [{ key: database, path: {{ $file }} }] }
              {{- end }}
{{- end }}
