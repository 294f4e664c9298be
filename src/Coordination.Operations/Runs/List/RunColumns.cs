using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Reads a <see cref="RunSummary"/> from the list's table.</summary>
internal static class RunColumns
{
    public static readonly Sql All = $"""
        run_id, tenant, name, status, reason, requester, business_scope, accepted_at, updated_at, deadline_at, ended_at, failed_step, failed_detail,
        steps_done, steps, retries, current_step, wait_kind, waits_for, wait_ends_at, in_doubt, stuck, agents, tokens, cost_micro_usd, version, costs, marks
        """;

    public static RunSummary Read(Row row) =>
        new RunSummary(
            RunId: row.Id("run_id"),
            Tenant: row.Text("tenant"),
            Name: row.Text("name"),
            Status: row.Text("status"),
            Reason: row.TextOrNull("reason"),
            Requester: row.Text("requester"),
            BusinessScope: row.TextOrNull("business_scope"),
            StartedAt: row.Time("accepted_at"),
            UpdatedAt: row.Time("updated_at"),
            DeadlineAt: row.TimeOrNull("deadline_at"),
            EndedAt: row.TimeOrNull("ended_at"),
            FailedStep: row.TextOrNull("failed_step"),
            FailedDetail: row.TextOrNull("failed_detail"),
            StepsDone: row.Int("steps_done"),
            Steps: row.Int("steps"),
            Retries: row.Int("retries"),
            CurrentStep: row.TextOrNull("current_step"),
            WaitKind: row.TextOrNull("wait_kind"),
            WaitsFor: row.TextOrNull("waits_for"),
            WaitEndsAt: row.TimeOrNull("wait_ends_at"),
            InDoubt: row.Bool("in_doubt"),
            Stuck: row.TextOrNull("stuck"),
            Agents: row.Texts("agents"),
            Tokens: row.Long("tokens"),
            CostMicroUsd: row.Long("cost_micro_usd"),
            Version: row.Long("version")
        )
        {
            Marks = RunMarks.Parse(row.TextOrNull("marks")),
        }.With(RunCost.Parse(row.TextOrNull("costs")));
}
