# Keeps failed, degraded, slow and expensive traces, and 10 % of the rest. Load it after a base configuration:
#   otelcol-contrib --config=collector.yml --config=tail-sampling.yml
# The programs must export every trace, and all spans of a trace must reach the same collector. See docs/operating/tracing.md.
processors:
  tail_sampling:
    # Counted from a trace's first span. Set it above the duration of most runs.
    decision_wait: 2m
    # At least the number of runs that start within decision_wait.
    num_traces: 50000
    decision_cache:
      sampled_cache_size: 500000
      # Forget dropped traces at once, so that the later spans of a long run are judged again.
      non_sampled_cache_size: 1
    policies:
      - name: failed
        type: status_code
        status_code:
          status_codes: [ERROR]
      - name: degraded-step
        type: string_attribute
        string_attribute:
          key: coordination.outcome
          values: [degraded]
      - name: partial-run
        type: string_attribute
        string_attribute:
          key: coordination.run.status
          values: [partial]
      - name: slow
        type: latency
        latency:
          threshold_ms: 60000
      - name: expensive
        type: ottl_condition
        ottl_condition:
          error_mode: ignore
          span:
            - 'attributes["coordination.attempt.cost_usd"] != nil and attributes["coordination.attempt.cost_usd"] >= 0.5'
      - name: the-rest
        type: probabilistic
        probabilistic:
          sampling_percentage: 10

service:
  pipelines:
    traces:
      processors: [memory_limiter, tail_sampling, batch]
