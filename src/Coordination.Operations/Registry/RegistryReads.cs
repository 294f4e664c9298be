using System.Data.Common;
using System.Globalization;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Asks who used something.</summary>
/// <param name="Kind">One of <see cref="UsageKinds"/>.</param>
/// <param name="Name">What was used.</param>
/// <param name="AgentType">Only the uses by this agent type, or of its contract.</param>
/// <param name="Tenants">Only these tenants; null for all.</param>
/// <param name="Days">The length of the period.</param>
/// <param name="Limit">The most rows.</param>
internal sealed record UsageQuery(string? Kind, string? Name, string? AgentType, IReadOnlySet<string>? Tenants, int Days, int Limit);

/// <summary>Reads the inventory and the usage counts.</summary>
internal sealed class RegistryReads(Reads reads)
{
    public const int DefaultDays = 7;
    public const int MaxRows = 10_000;
    private const int MaxSeen = 50_000;
    private const string UnnamedContracts =
        "The agent type has several contracts, so steps that name none appear only among the users of the agent type.";
    private static readonly TimeSpan StaleAfter = TimeSpan.FromMinutes(2);
    private readonly SqlDialect sql = reads.Dialect;
    private readonly string usage = reads.Dialect.Table("monitor_usage");

    /// <exception cref="Refusal">A parameter is invalid.</exception>
    public async Task<RegistryList> ListAsync(string? kind, bool onlyOrphans, int days, int limit, CancellationToken cancellationToken)
    {
        kind = Choice.OneOf("kind", kind, UsageKinds.Listed);
        CheckRanges(days, limit);
        var (period, now) = await PeriodAsync(days, cancellationToken);
        var seen = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT kind, name, agent_type, effect_class, CAST(sum(CASE WHEN day >= @since THEN uses ELSE 0 END) AS bigint), max(last_at) FROM {usage}
                WHERE day >= @first AND {sql.AnyOf(
                    "kind",
                    "@kinds"
                )} GROUP BY kind, name, agent_type, effect_class ORDER BY 6 DESC LIMIT {MaxSeen}
                """,
                ("since", period.Since, ColumnKind.Time),
                ("first", UsageDays.Start(now), ColumnKind.Time),
                ("kinds", kind is null ? UsageKinds.Listed.ToArray() : [kind], ColumnKind.Text)
            ),
            row => new SeenUse(
                row.GetString(0),
                row.GetString(1),
                row.GetString(2),
                row.GetString(3),
                row.GetInt64(4),
                sql.ReadTime(row, 5)
            ),
            cancellationToken
        );
        // Without all recent uses, nothing can be called unused.
        var isWhole = seen.Count < MaxSeen;
        var inventory = new Inventory(
            await Declarations.ReadAsync(reads, cancellationToken),
            await UsageStore.DeclaredSinceAsync(reads, cancellationToken),
            isWhole && period is { CompleteSince: { } from, CountedUntil: { } to } && now - to < TimeSpan.FromDays(1) ? (from, to) : null
        );
        var rows = inventory
            .Of(seen)
            .Where(item => (kind is null || item.Kind == kind) && (!onlyOrphans || item.IsOrphan))
            .Take(limit + 1)
            .ToList();
        return new RegistryList(period, [.. rows.Take(limit)], rows.Count > limit || !isWhole);
    }

    /// <exception cref="Refusal">A parameter is invalid, or the name is unknown. A query that is restricted to tenants does not reveal which names exist.</exception>
    public async Task<UsageReport> UsersAsync(UsageQuery query, CancellationToken cancellationToken)
    {
        var kind = Choice.OneOf("kind", query.Kind, UsageKinds.All) ?? throw Missing("kind");
        var name = query.Name is { Length: > 0 } given ? given : throw Missing("name");
        CheckRanges(query.Days, query.Limit);
        var (period, _) = await PeriodAsync(query.Days, cancellationToken);
        var (condition, values) = ("kind = @kind AND name = @name", new List<StatementParameter>());
        values.AddRange(("kind", kind, ColumnKind.Text), ("name", name, ColumnKind.Text));
        if (query.AgentType is { Length: > 0 } agent)
        {
            condition += " AND agent_type = @agent";
            values.Add(("agent", agent, ColumnKind.Text));
        }
        if (query.Tenants is { } tenants)
        {
            condition += $" AND tenant <> '' AND {sql.AnyOf("tenant", "@tenants")}";
            values.Add(("tenants", tenants.ToArray(), ColumnKind.Text));
        }
        const string Subject = "run_name, requester, agent_type, started_by, tenant";
        var rows = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT {Subject}, CAST(sum(uses) AS bigint), max(last_at), CAST(sum(sum(uses)) OVER () AS bigint) FROM {usage}
                WHERE {condition} AND day >= @since GROUP BY {Subject} ORDER BY 6 DESC, {Subject} LIMIT @limit
                """,
                [.. values, ("since", period.Since, ColumnKind.Time), ("limit", query.Limit + 1, ColumnKind.Int32)]
            ),
            row => (Row: RowOf(row), Total: row.GetInt64(7)),
            cancellationToken
        );
        if (rows.Count == 0 && query.Tenants is null && !await IsKnownAsync(kind, name, query.AgentType, cancellationToken))
            throw Refusal.NotFound(
                $"No {UsageKinds.Label(kind)} '{Text.Bounded(name, 200)}' is declared, and no use of it was counted in the last {UsageDays.Max} days"
            );
        if (kind == UsageKinds.Contract && await HasSiblingAsync(name, cancellationToken))
            period = period with { Caveat = $"{period.Caveat} {UnnamedContracts}".TrimStart() };
        return new UsageReport(
            kind,
            name,
            period,
            rows is [var first, ..] ? first.Total : 0,
            [.. rows.Take(query.Limit).Select(one => one.Row)],
            rows.Count > query.Limit
        );
    }

    private async Task<bool> HasSiblingAsync(string contract, CancellationToken cancellationToken) =>
        await reads.FindAsync(
            new Statement(
                $"SELECT o.contract FROM {sql.Table("agent_contract")} c JOIN {sql.Table("agent_contract")} o "
                    + "ON o.agent_type = c.agent_type AND o.contract <> c.contract WHERE c.contract = @contract LIMIT 1",
                ("contract", contract, ColumnKind.Text)
            ),
            row => row.GetString(0),
            cancellationToken
        )
            is not null;

    private UsageRow RowOf(DbDataReader row)
    {
        string? Known(int column) => row.GetString(column) is { Length: > 0 } text ? text : null;
        return new UsageRow(Known(4), Known(0), Known(1), Known(2), Known(3), row.GetInt64(5), sql.ReadTime(row, 6));
    }

    /// <summary>A mistyped name must not read as "no one uses it".</summary>
    private async Task<bool> IsKnownAsync(string kind, string name, string? agentType, CancellationToken cancellationToken)
    {
        var types = await Declarations.ReadAsync(reads, cancellationToken);
        if (agentType is { Length: > 0 } && !types.ContainsKey(agentType))
            throw Refusal.NotFound($"There is no agent type '{Text.Bounded(agentType, 200)}'");
        var any = new Statement(
            $"SELECT name FROM {usage} WHERE kind = @kind AND name = @name LIMIT 1",
            ("kind", kind, ColumnKind.Text),
            ("name", name, ColumnKind.Text)
        );
        return types.Values.Any(type => type.Includes(kind, name))
            || await reads.FindAsync(any, row => row.GetString(0), cancellationToken) is not null;
    }

    private async Task<(UsagePeriod Period, DateTimeOffset Now)> PeriodAsync(int days, CancellationToken cancellationToken)
    {
        var (state, now) = await FeedState.ReadAsync(reads, cancellationToken);
        var since = UsageDays.Start(now, days);
        var caveat =
            state?.CountedUntil is not { } until
                ? "The first count is not finished, so uses are missing. Hosts and monitors count while they run."
            : now - until > StaleAfter ? $"Uses after {When(until)} are not counted yet. Check that a host or a monitor is running."
            : state.CompleteSince > since ? $"Counts are complete from {When(state.CompleteSince)}."
            : null;
        return (new UsagePeriod(since, state?.CompleteSince, state?.CountedUntil, caveat), now);
    }

    private static string When(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    private static void CheckRanges(int days, int limit)
    {
        foreach (var (name, value, max) in new[] { ("days", days, UsageDays.Max), ("limit", limit, MaxRows) })
        {
            if (value < 1 || value > max)
                throw Refusal.BadRequest(
                    "A parameter is out of range",
                    new BodyProblem("BAD_VALUE", name, $"'{name}' must be from 1 to {max}.")
                );
        }
    }

    private static Refusal Missing(string name) =>
        Refusal.BadRequest("A parameter is missing", new BodyProblem("BAD_VALUE", name, $"'{name}' is required."));
}
