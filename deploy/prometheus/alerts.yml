# What docs/reference/metrics.md lists under Alerts, for Prometheus. Thresholds are a beginning: set your own.
groups:
  - name: coordination
    rules:
      - alert: CoordinationIsSilent
        expr: absent(coordination_outbox_backlog)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'No process reports any more.'
          description: 'See whether a host runs and whether the collector answers.'
      - alert: CoordinationMessagesAreLate
        expr: max(coordination_outbox_oldest_seconds) > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Due messages do not leave.'
          description: 'See whether the broker is up. `coordination health` says what is wrong.'
      - alert: CoordinationDeliveriesFail
        expr: sum(rate(coordination_outbox_failed_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The broker cannot be reached, or a destination takes no messages.'
          description: 'The health check `outbox` names the destination. Mend its queue.'
      - alert: CoordinationDeadLetters
        expr: max(coordination_deadletters_open) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Parked messages wait for a person.'
          description: '`coordination dead-letters list`, mend the cause, then `coordination dead-letters retry`.'
      - alert: CoordinationRunsFail
        expr: sum(rate(coordination_runs_ended_total{status="failed"}[15m])) / sum(rate(coordination_runs_ended_total[15m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'More than a tenth of the runs fail.'
          description: '`coordination runs list --status failed` shows the reasons.'
      - alert: CoordinationRunsAreRefused
        expr: sum by (reason) (increase(coordination_runs_refused_total[15m])) > 0 or sum by (reason) (coordination_runs_refused_total unless coordination_runs_refused_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Submissions are refused.'
          description: 'The view `coord_v1_rejections` names what was wrong with them.'
      - alert: CoordinationEffectsHaveNoEnd
        expr: sum by (tool) (increase(coordination_worker_effect_calls_total{status="unknown"}[15m])) > 0 or sum by (tool) (coordination_worker_effect_calls_total{status="unknown"} unless coordination_worker_effect_calls_total{status="unknown"} offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Calls ended without saying whether the effect happened.'
          description: '`coordination effects list --status indoubt` names those that a person has to decide.'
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
          summary: 'Workers cannot renew their claims. After `LeaseTtl` other workers take the steps over.'
          description: 'See to the database and the way to it.'
      - alert: CoordinationWorkersAreFenced
        expr: sum by (agent_type) (increase(coordination_worker_fenced_total[15m])) > 0 or sum by (agent_type) (coordination_worker_fenced_total unless coordination_worker_fenced_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Workers lost their claims while they worked. Others carry on.'
          description: 'Look for paused machines, full processors and a slow database.'
      - alert: CoordinationBallotsNeedPeople
        expr: sum by (policy) (increase(coordination_ballots_escalated_total[15m])) > 0 or sum by (policy) (coordination_ballots_escalated_total unless coordination_ballots_escalated_total offset 15m) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Voters could not decide, and people are asked.'
          description: '`coordination ballots list --status people`, then `coordination ballots answer`.'
      - alert: CoordinationVotesAreForged
        expr: sum by (type) (increase(coordination_ballots_refused_total{reason="SENDER_MISMATCH"}[15m])) > 0 or sum by (type) (coordination_ballots_refused_total{reason="SENDER_MISMATCH"} unless coordination_ballots_refused_total{reason="SENDER_MISMATCH"} offset 15m) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Votes come from another broker user than the voter''s, or with a wrong signature.'
          description: 'The host''s log names the broker user. Compare it with `users` and `publicKey` of the voter.'
