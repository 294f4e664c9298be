using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Reads the spend report and the open spend alerts.</summary>
internal sealed class SpendReads(Reads reads, TimeProvider time)
{
    public const int MaxAlertsOfOneKind = 150;
    private const int MaxDays = 3_660;
    private const int MaxRows = 500;
    private readonly SqlDialect sql = reads.Dialect;

    /// <summary>The chains with an unfinished or a new run. Between two rounds, a loop may have only a submission that is on its way.</summary>
    private Sql LiveChains =>
        $"""
            SELECT COALESCE(c.chain_id, m.run_id) FROM coordination.monitor_run m LEFT JOIN coordination.run_chain c ON c.run_id = m.run_id
            WHERE m.status IN ('running', 'cancelling', 'compensating')
            UNION ALL SELECT chain_id FROM coordination.run_chain WHERE at > {time.GetUtcNow().AddMinutes(-1)}
            """;

    /// <summary>Breaks down the cost of the last UTC days, including today.</summary>
    /// <exception cref="Refusal">The axis is unknown, or the number of days is out of range.</exception>
    public async Task<SpendReport> ReportAsync(string? by, int days, CancellationToken cancellationToken)
    {
        var axis = Choice.OneOf("by", by, SpendQueries.Axes) ?? "agent";
        if (days is < 1 or > MaxDays)
            throw Refusal.BadRequest("The period is out of range", new BodyProblem("BAD_VALUE", "days", "'days' must be from 1 to 3,660."));
        var since = BudgetRules.PeriodAt(BudgetPeriod.Day, time.GetUtcNow().AddDays(1 - days)).Start;
        // One query for all groups: a second one for the total could see calls that were settled in between.
        var groups = await reads.QueryAsync(
            SpendQueries.By(sql, [axis], since, int.MaxValue),
            row => SpendQueries.Read(sql, [axis], row),
            cancellationToken
        );
        var rows = groups.Take(MaxRows).Select(group => new SpendRow(group.Keys[0], group.Spend));
        return new SpendReport(
            axis,
            since,
            Sum(groups),
            [.. axis == "day" ? rows.OrderByDescending(row => row.Key, StringComparer.Ordinal) : rows],
            Sum(groups.Skip(MaxRows))
        );
    }

    /// <summary>Lists the newest open alerts. Holds and warnings, and those about keys, are limited separately, so that none crowds out another.</summary>
    public Task<IReadOnlyList<SpendAlert>> AlertsAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT a.id, a.kind, a.message, a.raised_at, a.run_id, a.agent_type, t.owner, a.budget_id, nullif(b.rule, b.id) AS rule,
              (SELECT count(*) FROM coordination.budget_wait w WHERE w.budget_id = a.budget_id) AS waiting
            FROM (SELECT *, row_number() OVER (
                PARTITION BY kind = 'budget-held', COALESCE(budget_id, '') LIKE {Customer.KeyScope
                + ":%"} ORDER BY raised_at DESC, id) AS number
              FROM coordination.coord_v1_spend_alerts WHERE is_open AND (kind <> 'loop' OR run_id IN ({LiveChains}))) a
            LEFT JOIN coordination.agent_type t ON t.agent_type = a.agent_type LEFT JOIN coordination.budget b ON b.id = a.budget_id
            WHERE a.number <= {MaxAlertsOfOneKind:literal} ORDER BY a.number
            """,
            row => new SpendAlert(
                row.Text("id"),
                row.Text("kind"),
                row.Text("message"),
                row.Time("raised_at"),
                row.IdOrNull("run_id"),
                row.TextOrNull("agent_type"),
                row.TextOrNull("owner"),
                row.Text("kind") == "budget-held"
                    ? new BudgetHold(row.Text("budget_id"), row.Text("message"), (int)row.Long("waiting"))
                    : null
            )
            {
                Rule = row.TextOrNull("rule"),
            },
            cancellationToken
        );

    private static Spend Sum(IEnumerable<SpendGroup> groups) => groups.Aggregate(Spend.None, (sum, group) => sum.Plus(group.Spend));
}
