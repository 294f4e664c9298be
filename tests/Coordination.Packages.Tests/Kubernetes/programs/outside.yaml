# The shop with the bank, and a Prometheus that selects and labels pods as the chart's PodMonitor does.
apiVersion: v1
kind: Service
metadata: { name: outside }
spec:
  selector: { app: outside }
  ports:
    - { name: shop, port: 8000 }
    - { name: prometheus, port: 9090 }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: prometheus }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: prometheus }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: prometheus }
subjects:
  - { kind: ServiceAccount, name: prometheus }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: prometheus }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prometheus }
data:
  prometheus.yml: |
    global: { scrape_interval: 5s }
    rule_files: [/rules/alerts.yml]
    scrape_configs:
      - job_name: coordination
        kubernetes_sd_configs:
          - { role: pod, namespaces: { own_namespace: true } }
        relabel_configs:
          - { source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics, action: keep }
          - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
          - { source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], target_label: app_kubernetes_io_instance }
---
apiVersion: v1
kind: Pod
metadata:
  name: outside
  labels: { app: outside }
spec:
  serviceAccountName: prometheus
  terminationGracePeriodSeconds: 1
  securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: shop
      image: IMAGE
      command: [python3, /programs/outside.py]
      env:
        - { name: TOKEN, valueFrom: { secretKeyRef: { name: tokens, key: token } } }
      readinessProbe: { tcpSocket: { port: 8000 }, periodSeconds: 2 }
      resources: { requests: { cpu: 100m } }
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    - name: prometheus
      image: IMAGE
      command: [prometheus, --config.file=/settings/prometheus.yml, --storage.tsdb.path=/tmp/data]
      resources: { requests: { cpu: 50m } }
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumeMounts:
        - { name: settings, mountPath: /settings }
        - { name: rules, mountPath: /rules }
  volumes:
    - { name: settings, configMap: { name: prometheus } }
    - { name: rules, configMap: { name: rules } }
