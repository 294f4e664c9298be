using Coordination.Persistence;

namespace Coordination.Host.Budgets;

/// <summary>Reads the steps that budgets hold, and the open spend alerts.</summary>
internal sealed class BudgetViews(IQueries database)
{
    private static readonly Sql Holds = $"""
        select b.id, b.limit_usd is not null as limits_usd, coalesce(b.limit_tokens, 0) > 0 as limits_tokens, min(w.unpriced_model) as unpriced_model
        from coordination.budget_wait w join coordination.budget b on b.id = w.budget_id and b.mode = 'hold' and b.revision = w.revision
        """;

    public Task<IReadOnlyList<HoldingBudget>> HoldsAsync(CancellationToken cancellationToken) =>
        database.QueryAsync($"{Holds} group by b.id order by b.id", Hold, cancellationToken);

    /// <summary>Lists the budgets that hold this run, or a run that it has caused.</summary>
    public Task<IReadOnlyList<HoldingBudget>> HoldsAsync(Guid runId, CancellationToken cancellationToken) =>
        database.QueryAsync(
            $"""
            with recursive caused (run_id) as (
              select coalesce(joined_run_id, run_id) from coordination.coord_v1_runs where run_id = {runId} and exists (select 1 from coordination.budget_wait)
              union select c.run_id from caused join coordination.run_chain c on c.origin_run_id = caused.run_id)
            {Holds} where w.run_id in (select run_id from caused) group by b.id order by b.id
            """,
            Hold,
            cancellationToken
        );

    public Task<IReadOnlyList<SpendAlertRow>> OpenAlertsAsync(CancellationToken cancellationToken) =>
        database.QueryAsync(
            $"""
            select kind, budget_id, run_id, message, raised_at from coordination.coord_v1_spend_alerts
            where is_open order by kind <> 'budget-held', raised_at desc limit 1000
            """,
            row => new SpendAlertRow(
                row.Text("kind"),
                row.TextOrNull("budget_id"),
                row.IdOrNull("run_id"),
                row.Text("message"),
                row.Time("raised_at")
            ),
            cancellationToken
        );

    private static HoldingBudget Hold(Row row)
    {
        var (id, model) = (row.Text("id"), row.TextOrNull("unpriced_model"));
        var release = model is null
            ? BudgetSummary.RaiseCommand(id, row.Bool("limits_usd"), row.Bool("limits_tokens"))
            : "coordination prices import FILE";
        return new HoldingBudget(id, model, release, PrintedCommand.Of("budgets cancel", id).ToString());
    }
}

/// <summary>A budget that holds steps, with the commands that end the hold.</summary>
internal sealed record HoldingBudget(string BudgetId, string? UnpricedModel, string ToResume, string ToCancel)
{
    public string Lines() =>
        $"""
            held by      budget {BudgetId}{(UnpricedModel is null ? "" : $": model '{Text.Bounded(UnpricedModel, 100)}' has no price")}
            to resume    {PowerShellCommand.IfPreferred(ToResume)}
            to cancel    {PowerShellCommand.IfPreferred(ToCancel)}
            """;
}

/// <summary>An open alert of <c>coord_v1_spend_alerts</c>.</summary>
internal sealed record SpendAlertRow(string Kind, string? BudgetId, Guid? RunId, string Message, DateTimeOffset RaisedAt)
{
    /// <summary>The commands that an operator can run next.</summary>
    public IReadOnlyList<string> Next { get; init; } = [];
}
