# The configuration of Compose's Prometheus. The collector pushes the metrics, so nothing is scraped.
rule_files: [alerts.yml]
