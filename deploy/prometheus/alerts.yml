# Prometheus alerting rules for the metrics in docs/reference/metrics.md. Adjust the thresholds to your load.
groups:
  - name: coordination
    rules:
      - alert: CoordinationIsSilent
        expr: absent(coordination_outbox_backlog)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'No process is reporting metrics.'
          description: 'Check that a host is running and that the collector is reachable.'
      - alert: CoordinationMessagesAreLate
        expr: max(coordination_outbox_oldest_seconds) > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The outbox is not delivering messages that are due.'
          description: 'Check that the broker is up. `coordination health` names the cause.'
      - alert: CoordinationDeliveriesFail
        expr: sum(rate(coordination_outbox_failed_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The broker is unreachable, or a destination rejects messages.'
          description: 'The health check `outbox` names the destination. Fix its queue.'
      - alert: CoordinationDeadLetters
        expr: max(coordination_deadletters_open) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The dead-letter queue is not empty.'
          description: 'Run `coordination dead-letters list`, fix the cause, then run `coordination dead-letters retry`.'
      - alert: CoordinationRunsFail
        expr: sum(rate(coordination_runs_ended_total{status="failed"}[15m])) / sum(rate(coordination_runs_ended_total[15m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'More than 10 % of runs are failing.'
          description: '`coordination runs list --status failed` shows the reasons.'
      - alert: CoordinationRunsAreRefused
        expr: sum by (reason) (increase(coordination_runs_refused_total[15m])) > 0 or sum by (reason) (coordination_runs_refused_total unless coordination_runs_refused_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Submissions are being rejected.'
          description: 'The view `coord_v1_rejections` lists the reasons.'
      - alert: CoordinationEffectsHaveNoEnd
        expr: sum by (tool) (increase(coordination_worker_effect_calls_total{status="unknown"}[15m])) > 0 or sum by (tool) (coordination_worker_effect_calls_total{status="unknown"} unless coordination_worker_effect_calls_total{status="unknown"} offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Calls of effects ended with an unknown outcome.'
          description: '`coordination effects list --status indoubt` lists those that need manual resolution.'
      - alert: CoordinationBudgetsHoldWork
        expr: max(coordination_budgets_held) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A budget or a detected loop holds steps, whose deadlines keep running.'
          description: 'Run `coordination budgets list`, then `coordination budgets raise` or `coordination budgets cancel`.'
      - alert: CoordinationSpendNeedsAttention
        expr: sum by (kind) (increase(coordination_spend_alerts_total[15m])) > 0 or sum by (kind) (coordination_spend_alerts_total unless coordination_spend_alerts_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A budget is nearly or fully used, agents are in a loop, or a chain is expensive.'
          description: 'The monitor''s inbox and the view `coord_v1_spend_alerts` name the budget or the run.'
      - alert: CoordinationBreakerIsOpen
        expr: max by (backend, team, signal) (coordination_backend_breakers_open) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'A circuit breaker is open. For `errors`, calls use their fallback or wait. For `slowness` and `quality`, only calls of the affected agent type that have a fallback use it.'
          description: '`coordination backends show NAME` names the cause. The breaker closes when two probes succeed.'
      - alert: CoordinationRetriesHaveDoubled
        expr: sum by (backend, agent_type) (rate(coordination_backend_calls_total{first="false", outcome!="blocked"}[1h])) / sum by (backend, agent_type) (rate(coordination_backend_calls_total{first="true", outcome!="blocked"}[1h])) > 2 * sum by (backend, agent_type) (rate(coordination_backend_calls_total{first="false", outcome!="blocked"}[7d])) / sum by (backend, agent_type) (rate(coordination_backend_calls_total{first="true", outcome!="blocked"}[7d])) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The retry ratio of the last hour is more than twice that of the last 7 days.'
          description: 'Run `coordination backends show NAME`, and check the provider. Retries can hide a fault while runs still succeed.'
      - alert: CoordinationLeasesAreNotRenewed
        expr: sum(rate(coordination_worker_renew_failures_total[5m])) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Workers cannot renew their leases. After `LeaseTtl`, other workers take over their steps.'
          description: 'Check the database and the network connection to it.'
      - alert: CoordinationWorkersAreFenced
        expr: sum by (agent_type) (increase(coordination_worker_fenced_total[15m])) > 0 or sum by (agent_type) (coordination_worker_fenced_total unless coordination_worker_fenced_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Workers lost their leases during execution. Other workers resume the steps.'
          description: 'Check for paused machines, CPU saturation and a slow database.'
      - alert: CoordinationBallotsNeedPeople
        expr: sum by (policy) (increase(coordination_ballots_escalated_total[15m])) > 0 or sum by (policy) (coordination_ballots_escalated_total unless coordination_ballots_escalated_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Ballots were escalated for a manual decision.'
          description: 'Run `coordination ballots list --status people`, then `coordination ballots answer`.'
      - alert: CoordinationVotesAreForged
        expr: sum by (type) (increase(coordination_ballots_refused_total{reason="SENDER_MISMATCH"}[15m])) > 0 or sum by (type) (coordination_ballots_refused_total{reason="SENDER_MISMATCH"} unless coordination_ballots_refused_total{reason="SENDER_MISMATCH"} offset 15m) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Votes arrive from a broker user that is not the voter''s, or with an invalid signature.'
          description: 'The host''s log names the broker user. Compare it with `users` and `publicKey` of the voter.'
