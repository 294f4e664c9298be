using Npgsql;

namespace Coordination.Host.Budgets;

/// <summary>Reads the steps that budgets hold, and the open spend alerts.</summary>
internal sealed class BudgetViews(NpgsqlDataSource database)
{
    private const string Holds = """
        select b.id, b.limit_usd is not null, coalesce(b.limit_tokens, 0) > 0, min(w.unpriced_model)
        from coordination.budget_wait w join coordination.budget b on b.id = w.budget_id and b.mode = 'hold' and b.revision = w.revision
        """;

    public Task<IReadOnlyList<HoldingBudget>> HoldsAsync(CancellationToken cancellationToken) =>
        ReadAsync($"{Holds} group by b.id order by b.id", Hold, runId: null, cancellationToken);

    /// <summary>Lists the budgets that hold this run, or a run that it has caused.</summary>
    public Task<IReadOnlyList<HoldingBudget>> HoldsAsync(Guid runId, CancellationToken cancellationToken) =>
        ReadAsync(
            $"""
            with recursive caused (run_id) as (
              select coalesce(joined_run_id, run_id) from coordination.coord_v1_runs where run_id = $1 and exists (select from coordination.budget_wait)
              union select c.run_id from caused join coordination.run_chain c on c.origin_run_id = caused.run_id)
            {Holds} where w.run_id in (select run_id from caused) group by b.id order by b.id
            """,
            Hold,
            runId,
            cancellationToken
        );

    public Task<IReadOnlyList<SpendAlertRow>> OpenAlertsAsync(CancellationToken cancellationToken) =>
        ReadAsync(
            """
            select kind, budget_id, run_id, message, raised_at from coordination.coord_v1_spend_alerts
            where is_open order by kind <> 'budget-held', raised_at desc limit 1000
            """,
            row => new SpendAlertRow(
                row.GetString(0),
                row.IsDBNull(1) ? null : row.GetString(1),
                row.IsDBNull(2) ? null : row.GetGuid(2),
                row.GetString(3),
                row.GetFieldValue<DateTimeOffset>(4)
            ),
            runId: null,
            cancellationToken
        );

    private static HoldingBudget Hold(NpgsqlDataReader row)
    {
        var (id, model) = (row.GetString(0), row.IsDBNull(3) ? null : row.GetString(3));
        var release = model is null
            ? BudgetSummary.RaiseCommand(id, row.GetBoolean(1), row.GetBoolean(2))
            : "coordination prices import FILE";
        return new HoldingBudget(id, model, release, PrintedCommand.Of("budgets cancel", id).ToString());
    }

    private async Task<IReadOnlyList<T>> ReadAsync<T>(
        string sql,
        Func<NpgsqlDataReader, T> read,
        Guid? runId,
        CancellationToken cancellationToken
    )
    {
        await using var command = database.CreateCommand(sql);
        if (runId is { } id)
            command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = id });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(read(reader));
        return rows;
    }
}

/// <summary>A budget that holds steps, with the commands that end the hold.</summary>
internal sealed record HoldingBudget(string BudgetId, string? UnpricedModel, string ToResume, string ToCancel)
{
    public string Lines() =>
        $"""
            held by      budget {BudgetId}{(UnpricedModel is null ? "" : $": model '{Text.Bounded(UnpricedModel, 100)}' has no price")}
            to resume    {ToResume}
            to cancel    {ToCancel}
            """;
}

/// <summary>An open alert of <c>coord_v1_spend_alerts</c>.</summary>
internal sealed record SpendAlertRow(string Kind, string? BudgetId, Guid? RunId, string Message, DateTimeOffset RaisedAt)
{
    /// <summary>The commands that an operator can run next.</summary>
    public IReadOnlyList<string> Next { get; init; } = [];
}
