# The OpenTelemetry Collector of the Compose profile "telemetry". It keeps every trace. See docs/operating/tracing.md.
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: 0.0.0.0:4317
      http:
        endpoint: 0.0.0.0:4318

processors:
  memory_limiter:
    check_interval: 1s
    limit_mib: 1024
  batch: {}

exporters:
  otlphttp/jaeger:
    endpoint: http://jaeger:4318
  otlphttp/prometheus:
    endpoint: http://prometheus:9090/api/v1/otlp
  # Prints the workers' logs. Replace it with the exporter of your log store.
  debug:
    verbosity: normal

service:
  pipelines:
    traces:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [otlphttp/jaeger]
    metrics:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [otlphttp/prometheus]
    logs:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [debug]
