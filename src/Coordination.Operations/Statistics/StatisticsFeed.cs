using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// Computes the statistics while its link is open. It reads the history entries that were committed since its position, and adds each to its time
/// buckets. The buckets and the position are written in one transaction, so every entry counts exactly once, also after a crash or a change of
/// process. Entries from before the first start are not counted.
/// </summary>
internal sealed class StatisticsFeed(IProjectionLink link)
{
    private static readonly string Events = string.Join(", ", Counting.Events.Select(name => $"'{name}'"));
    private readonly ProjectionReads runs = new(link);
    private FeedPosition place = new(0, 0, []);
    private DateTimeOffset since;

    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        var (now, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var stored = await link.QueryAsync(
            $"SELECT position, since FROM coordination.monitor_figure_feed WHERE name = 'history'",
            row => (Place: FeedPosition.Parse(row.Text("position")), Since: row.Time("since")),
            cancellationToken
        );
        // A position ahead of the database means that it was restored into another server, which has other transaction ids.
        if (stored is [var known] && known.Place.Settled <= now.End)
        {
            (place, since) = known;
            return;
        }
        (place, since) = (now, at);
        await link.WriteAsync([Move(now)], cancellationToken);
    }

    /// <summary>Counts one batch of new entries. Returns true if more follow.</summary>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        var (now, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var next = place.Towards(now);
        var entries = await EntriesAsync(next, cancellationToken);
        if (entries.Count > 0)
        {
            var points = new StatisticsPoints(at);
            foreach (var some in entries.GroupBy(entry => entry.RunId).Chunk(RunList.Batch))
                await CountAsync([.. some.SelectMany(run => run)], points, cancellationToken);
            await WriteAsync(points, next, cancellationToken);
        }
        place = next;
        return !ReferenceEquals(next, now);
    }

    /// <summary>Records the current number of waiting steps.</summary>
    public async Task SampleAsync(IReadOnlyList<AgentTypeView> agents, CancellationToken cancellationToken)
    {
        var (_, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var points = new StatisticsPoints(at);
        points.Add(at, StatisticsTotals.Runs, new StatisticsTotals { Queue = agents.Sum(type => type.Waiting) });
        foreach (var type in agents.Where(type => type.Waiting > 0))
            points.Add(at, type.AgentType, new StatisticsTotals { Queue = type.Waiting });
        await WriteAsync(points, place, cancellationToken);
    }

    /// <summary>Deletes the points that are older than their span.</summary>
    public async Task ForgetAsync(CancellationToken cancellationToken)
    {
        var (_, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        await link.WriteAsync([.. StatisticsSpan.All.Select(span => Delete(span.Name, span.FirstAt(at)))], cancellationToken);
    }

    private Task<IReadOnlyList<CountedEntry>> EntriesAsync(FeedPosition next, CancellationToken cancellationToken)
    {
        // Steps that were never sent to a worker have no attempt.
        var counted = $"type IN ({Events}) AND (step_id IS NULL OR attempt > 0)";
        return link.QueryAsync(
            HistoryFeed.Between(
                link.Dialect,
                place,
                next,
                since,
                "run_id, at, type, step_id, coalesce(attempt, 0) AS attempt_number, data",
                counted
            ),
            row => new CountedEntry(
                row.Id("run_id"),
                row.Time("at"),
                row.Text("type"),
                row.TextOrNull("step_id"),
                row.Int("attempt_number"),
                row.IsNull("data") ? Nothing : JsonSerializer.Deserialize<Dictionary<string, string>>(row.Text("data")) ?? Nothing
            ),
            cancellationToken
        );
    }

    private async Task CountAsync(IReadOnlyList<CountedEntry> entries, StatisticsPoints points, CancellationToken cancellationToken)
    {
        var facts = (await runs.SourcesAsync(Runs(entries), cancellationToken)).ToDictionary(run => run.RunId);
        var compensators = await CompensatorsAsync(Runs(entries.Where(entry => entry.IsOfUndoing)), cancellationToken);
        var spent = await SpentAsync(Runs(entries.Where(entry => entry.IsAnswer)), cancellationToken);
        foreach (var entry in entries)
        {
            // Retention has deleted the run, which ended too long ago to matter for the statistics.
            if (!facts.TryGetValue(entry.RunId, out var run))
                continue;
            if (entry.StepId is not { } step)
            {
                points.Add(entry.At, StatisticsTotals.Runs, Counting.OfRun(entry, run.AcceptedAt));
                continue;
            }
            var agentType = entry.IsOfUndoing
                ? compensators.GetValueOrDefault((entry.RunId, step))
                : run.Steps.FirstOrDefault(one => one.Id == step)?.AgentType;
            if (agentType is null)
                continue;
            var used = entry.IsAnswer ? spent.GetValueOrDefault((entry.RunId, step, entry.Attempt)) : null;
            points.Add(entry.At, agentType, Counting.OfAttempt(entry, used));
            if (used is not null)
                points.Add(
                    entry.At,
                    StatisticsTotals.Runs,
                    new StatisticsTotals
                    {
                        Tokens = used.Tokens,
                        CostMicroUsd = used.CostMicroUsd,
                        UnknownCalls = used.UnknownCalls,
                    }
                );
        }
    }

    private async Task<IReadOnlyDictionary<(Guid, string), string>> CompensatorsAsync(Guid[] some, CancellationToken cancellationToken) =>
        some.Length == 0
            ? new Dictionary<(Guid, string), string>()
            : (
                await link.QueryAsync(
                    $"SELECT run_id, step_id, undone_by FROM coordination.coord_v1_plan_steps WHERE run_id {some:in} AND undone_by IS NOT NULL",
                    row => (Step: (row.Id("run_id"), row.Text("step_id")), AgentType: row.Text("undone_by")),
                    cancellationToken
                )
            ).ToDictionary(step => step.Step, step => step.AgentType);

    private async Task<IReadOnlyDictionary<(Guid, string, int), Spent>> SpentAsync(Guid[] some, CancellationToken cancellationToken) =>
        some.Length == 0
            ? new Dictionary<(Guid, string, int), Spent>()
            : (
                await link.QueryAsync(
                    $"""
                    SELECT run_id, step_id, attempt, CAST(sum(coalesce(input_tokens, 0) + coalesce(output_tokens, 0)) AS bigint) AS tokens,
                      CAST(sum(coalesce(cost_micro_usd, 0)) AS bigint) AS micro_usd, {JournalKind.InSql.CountUnknownCosts} AS unknown_calls
                    FROM coordination.effect_journal WHERE run_id {some:in} AND model IS NOT NULL GROUP BY run_id, step_id, attempt
                    """,
                    row =>
                        (
                            Attempt: (row.Id("run_id"), row.Text("step_id"), row.Int("attempt")),
                            Spent: new Spent(row.Long("tokens"), row.Long("micro_usd"), row.Long("unknown_calls"))
                        ),
                    cancellationToken
                )
            ).ToDictionary(attempt => attempt.Attempt, attempt => attempt.Spent);

    private async Task WriteAsync(StatisticsPoints points, FeedPosition next, CancellationToken cancellationToken)
    {
        var statements = new List<Statement>(points.All.Count + 1);
        foreach (var span in points.All.GroupBy(point => point.Key.Span))
        {
            var known = await KnownAsync(span.Key, span.Min(point => point.Key.At), span.Max(point => point.Key.At), cancellationToken);
            statements.AddRange(
                span.Select(point => Put(point.Key, known.TryGetValue(point.Key, out var figures) ? figures.Add(point.Value) : point.Value))
            );
        }
        await link.WriteAsync([.. statements, Move(next)], cancellationToken);
    }

    private async Task<IReadOnlyDictionary<StatisticsKey, StatisticsTotals>> KnownAsync(
        string span,
        DateTimeOffset from,
        DateTimeOffset to,
        CancellationToken cancellationToken
    ) =>
        (
            await link.QueryAsync(
                $"SELECT at, agent_type, figures FROM coordination.monitor_figure WHERE span = {span} AND at >= {from} AND at <= {to}",
                row =>
                    (
                        Key: new StatisticsKey(span, row.Time("at"), row.Text("agent_type")),
                        Figures: StatisticsTotals.Read(row.Text("figures"))
                    ),
                cancellationToken
            )
        ).ToDictionary(point => point.Key, point => point.Figures);

    private Statement Put(StatisticsKey key, StatisticsTotals figures)
    {
        var json = figures.Write();
        return Build(
            $"""
            INSERT INTO coordination.monitor_figure (span, at, agent_type, figures) VALUES ({key.Span}, {key.At}, {key.AgentType}, {json})
            ON CONFLICT (span, at, agent_type) DO UPDATE SET figures = excluded.figures
            """
        );
    }

    private Statement Move(FeedPosition to)
    {
        var position = to.ToString();
        return Build(
            $"""
            INSERT INTO coordination.monitor_figure_feed (name, position, since, changed_at) VALUES ('history', {position}, {since}, {Sql.Now})
            ON CONFLICT (name) DO UPDATE SET position = excluded.position, since = excluded.since, changed_at = excluded.changed_at
            """
        );
    }

    private Statement Delete(string span, DateTimeOffset before) =>
        Build($"DELETE FROM coordination.monitor_figure WHERE span = {span} AND at < {before}");

    private Statement Build(Sql command) => command.For(link.Dialect);

    private static Guid[] Runs(IEnumerable<CountedEntry> entries) => [.. entries.Select(entry => entry.RunId).Distinct()];

    private static readonly Dictionary<string, string> Nothing = [];
}
