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

    /// <exception cref="Refusal">A parameter is invalid.</exception>
    public async Task<RegistryList> ListAsync(string? kind, bool onlyOrphans, int days, int limit, CancellationToken cancellationToken)
    {
        kind = Choice.OneOf("kind", kind, UsageKinds.Listed);
        CheckRanges(days, limit);
        var (period, now) = await PeriodAsync(days, cancellationToken);
        var (first, limitOfSeen) = (UsageDays.Start(now), Sql.Raw($"{MaxSeen}"));
        IEnumerable<string> kinds = kind is null ? UsageKinds.Listed : [kind];
        var seen = await reads.QueryAsync(
            $"""
            SELECT kind, name, agent_type, effect_class,
              CAST(sum(CASE WHEN day >= {period.Since} THEN uses ELSE 0 END) AS bigint) AS period_uses, max(last_at) AS last_used_at
            FROM coordination.monitor_usage WHERE day >= {first} AND kind {kinds:in}
            GROUP BY kind, name, agent_type, effect_class ORDER BY last_used_at DESC LIMIT {limitOfSeen}
            """,
            row => new SeenUse(
                row.Text("kind"),
                row.Text("name"),
                row.Text("agent_type"),
                row.Text("effect_class"),
                row.Long("period_uses"),
                row.Time("last_used_at")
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
        var where = Conditions.Where([
            $"kind = {kind} AND name = {name} AND day >= {period.Since}",
            Conditions.If(query.AgentType is { Length: > 0 }, $"agent_type = {query.AgentType}"),
            Conditions.If(query.Tenants is not null, $"tenant <> ''"),
            Conditions.Tenants(query.Tenants),
        ]);
        Sql subject = $"run_name, requester, agent_type, started_by, tenant";
        var oneMore = query.Limit + 1;
        var rows = await reads.QueryAsync(
            $"""
            SELECT {subject}, CAST(sum(uses) AS bigint) AS period_uses, max(last_at) AS last_used_at, CAST(sum(sum(uses)) OVER () AS bigint) AS total
            FROM coordination.monitor_usage{where} GROUP BY {subject} ORDER BY 6 DESC, {subject} LIMIT {oneMore}
            """,
            row => (Row: RowOf(row), Total: row.Long("total")),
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
            $"SELECT o.contract FROM coordination.agent_contract c JOIN coordination.agent_contract o "
                + $"ON o.agent_type = c.agent_type AND o.contract <> c.contract WHERE c.contract = {contract} LIMIT 1",
            row => row.Text("contract"),
            cancellationToken
        )
            is not null;

    private static UsageRow RowOf(Row row)
    {
        string? Known(string column) => row.Text(column) is { Length: > 0 } text ? text : null;
        return new UsageRow(
            Known("tenant"),
            Known("run_name"),
            Known("requester"),
            Known("agent_type"),
            Known("started_by"),
            row.Long("period_uses"),
            row.Time("last_used_at")
        );
    }

    /// <summary>A mistyped name must not read as "no one uses it".</summary>
    private async Task<bool> IsKnownAsync(string kind, string name, string? agentType, CancellationToken cancellationToken)
    {
        var types = await Declarations.ReadAsync(reads, cancellationToken);
        if (agentType is { Length: > 0 } && !types.ContainsKey(agentType))
            throw Refusal.NotFound($"There is no agent type '{Text.Bounded(agentType, 200)}'");
        Sql any = $"SELECT name FROM coordination.monitor_usage WHERE kind = {kind} AND name = {name} LIMIT 1";
        return types.Values.Any(type => type.Includes(kind, name))
            || await reads.FindAsync(any, row => row.Text("name"), cancellationToken) is not null;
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
