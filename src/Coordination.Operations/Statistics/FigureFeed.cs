using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// Counts what happens, as long as its link holds. 1. Entries of the history that were committed since the last look are read, whatever order they were committed in.
/// 2. Each adds to the points of time that it lies in. 3. Points and place are one transaction: neither a crash nor a change of processes counts anything twice, or not at
/// all. What was there before the first look is not counted.
/// </summary>
internal sealed class FigureFeed(IProjectionLink link)
{
    private static readonly string Events = string.Join(", ", Counting.Events.Select(name => $"'{name}'"));
    private readonly SqlDialect sql = link.Dialect;
    private readonly ProjectionReads runs = new(link, link is PostgresLink);
    private FeedPlace place = new(0, 0, []);
    private DateTimeOffset since;

    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        var (now, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var stored = await link.QueryAsync(
            new Statement($"SELECT position, since FROM {sql.Table("monitor_figure_feed")} WHERE name = 'history'"),
            row => (Place: FeedPlace.Parse(row.GetString(0)), Since: sql.ReadTime(row, 1)),
            cancellationToken
        );
        // A place ahead of the database: it was restored into another server, whose transactions have other numbers.
        if (stored is [var known] && known.Place.Settled <= now.End)
        {
            (place, since) = known;
            return;
        }
        (place, since) = (now, at);
        await link.WriteAsync([Move(now)], cancellationToken);
    }

    /// <summary>Counts what is new, or a piece of it; true: there is more.</summary>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        var (now, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var next = place.Towards(now);
        var entries = await EntriesAsync(next, cancellationToken);
        if (entries.Count > 0)
        {
            var points = new FigurePoints(at);
            foreach (var some in entries.GroupBy(entry => entry.RunId).Chunk(RunList.Batch))
                await CountAsync([.. some.SelectMany(run => run)], points, cancellationToken);
            await WriteAsync(points, next, cancellationToken);
        }
        place = next;
        return !ReferenceEquals(next, now);
    }

    /// <summary>Keeps how many steps wait now.</summary>
    public async Task SampleAsync(IReadOnlyList<AgentTypeView> agents, CancellationToken cancellationToken)
    {
        var (_, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        var points = new FigurePoints(at);
        points.Add(at, Figures.Runs, new Figures { Queue = agents.Sum(type => type.Waiting) });
        foreach (var type in agents.Where(type => type.Waiting > 0))
            points.Add(at, type.AgentType, new Figures { Queue = type.Waiting });
        await WriteAsync(points, place, cancellationToken);
    }

    /// <summary>Removes what no span shows any more.</summary>
    public async Task ForgetAsync(CancellationToken cancellationToken)
    {
        var (_, at) = await HistoryFeed.EndAsync(link, cancellationToken);
        await link.WriteAsync(
            [
                .. FigureSpan.All.Select(span => new Statement(
                    $"DELETE FROM {sql.Table("monitor_figure")} WHERE span = @span AND at < @first",
                    ("span", span.Name, ColumnKind.Text),
                    ("first", span.FirstAt(at), ColumnKind.Time)
                )),
            ],
            cancellationToken
        );
    }

    private Task<IReadOnlyList<CountedEntry>> EntriesAsync(FeedPlace next, CancellationToken cancellationToken)
    {
        // Steps that were never sent to a worker have no attempt.
        var counted = $"type IN ({Events}) AND (step_id IS NULL OR attempt > 0)";
        return link.QueryAsync(
            HistoryFeed.Between(sql, place, next, since, "run_id, at, type, step_id, coalesce(attempt, 0), data", counted),
            row => new CountedEntry(
                sql.ReadGuid(row, 0),
                sql.ReadTime(row, 1),
                row.GetString(2),
                row.Text(3),
                row.GetInt32(4),
                row.IsDBNull(5) ? Nothing : JsonSerializer.Deserialize<Dictionary<string, string>>(row.GetString(5)) ?? Nothing
            ),
            cancellationToken
        );
    }

    private async Task CountAsync(IReadOnlyList<CountedEntry> entries, FigurePoints points, CancellationToken cancellationToken)
    {
        var facts = (await runs.SourcesAsync(Runs(entries), cancellationToken)).ToDictionary(run => run.RunId);
        var undoers = await UndoersAsync(Runs(entries.Where(entry => entry.IsOfUndoing)), cancellationToken);
        var spent = await SpentAsync(Runs(entries.Where(entry => entry.IsAnswer)), cancellationToken);
        foreach (var entry in entries)
        {
            // Retention removes runs that ended long ago: nobody asks for figures of then.
            if (!facts.TryGetValue(entry.RunId, out var run))
                continue;
            if (entry.StepId is not { } step)
            {
                points.Add(entry.At, Figures.Runs, Counting.OfRun(entry, run.AcceptedAt));
                continue;
            }
            var agentType = entry.IsOfUndoing
                ? undoers.GetValueOrDefault((entry.RunId, step))
                : run.Steps.FirstOrDefault(one => one.Id == step)?.AgentType;
            if (agentType is null)
                continue;
            var used = entry.IsAnswer ? spent.GetValueOrDefault((entry.RunId, step, entry.Attempt)) : null;
            points.Add(entry.At, agentType, Counting.OfAttempt(entry, used));
            if (used is not null)
                points.Add(
                    entry.At,
                    Figures.Runs,
                    new Figures
                    {
                        Tokens = used.Tokens,
                        CostMicroUsd = used.CostMicroUsd,
                        UnknownCalls = used.UnknownCalls,
                    }
                );
        }
    }

    private async Task<IReadOnlyDictionary<(Guid, string), string>> UndoersAsync(Guid[] some, CancellationToken cancellationToken) =>
        some.Length == 0
            ? new Dictionary<(Guid, string), string>()
            : (
                await link.QueryAsync(
                    new Statement(
                        $"SELECT run_id, step_id, undone_by FROM {sql.Table("coord_v1_plan_steps")} WHERE {sql.AnyOf("run_id", "@runs")} AND undone_by IS NOT NULL",
                        ("runs", some, ColumnKind.Uuid)
                    ),
                    row => (Step: (sql.ReadGuid(row, 0), row.GetString(1)), AgentType: row.GetString(2)),
                    cancellationToken
                )
            ).ToDictionary(step => step.Step, step => step.AgentType);

    private async Task<IReadOnlyDictionary<(Guid, string, int), Spent>> SpentAsync(Guid[] some, CancellationToken cancellationToken) =>
        some.Length == 0
            ? new Dictionary<(Guid, string, int), Spent>()
            : (
                await link.QueryAsync(
                    new Statement(
                        "SELECT run_id, step_id, attempt, CAST(sum(coalesce(input_tokens, 0) + coalesce(output_tokens, 0)) AS bigint), "
                            + $"CAST(sum(coalesce(cost_micro_usd, 0)) AS bigint), {CostNotes.CountUnknown} FROM {sql.Table("effect_journal")} "
                            + $"WHERE {sql.AnyOf("run_id", "@runs")} AND model IS NOT NULL GROUP BY run_id, step_id, attempt",
                        ("runs", some, ColumnKind.Uuid)
                    ),
                    row =>
                        (
                            Attempt: (sql.ReadGuid(row, 0), row.GetString(1), row.GetInt32(2)),
                            Spent: new Spent(row.GetInt64(3), row.GetInt64(4), row.GetInt64(5))
                        ),
                    cancellationToken
                )
            ).ToDictionary(attempt => attempt.Attempt, attempt => attempt.Spent);

    private async Task WriteAsync(FigurePoints points, FeedPlace next, CancellationToken cancellationToken)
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

    private async Task<IReadOnlyDictionary<FigureKey, Figures>> KnownAsync(
        string span,
        DateTimeOffset from,
        DateTimeOffset to,
        CancellationToken cancellationToken
    ) =>
        (
            await link.QueryAsync(
                new Statement(
                    $"SELECT at, agent_type, figures FROM {sql.Table("monitor_figure")} WHERE span = @span AND at >= @from AND at <= @to",
                    ("span", span, ColumnKind.Text),
                    ("from", from, ColumnKind.Time),
                    ("to", to, ColumnKind.Time)
                ),
                row => (Key: new FigureKey(span, sql.ReadTime(row, 0), row.GetString(1)), Figures: Figures.Read(row.GetString(2))),
                cancellationToken
            )
        ).ToDictionary(point => point.Key, point => point.Figures);

    private Statement Put(FigureKey key, Figures figures) =>
        new(
            $"INSERT INTO {sql.Table("monitor_figure")} (span, at, agent_type, figures) VALUES (@span, @at, @agent_type, @figures) "
                + "ON CONFLICT (span, at, agent_type) DO UPDATE SET figures = excluded.figures",
            ("span", key.Span, ColumnKind.Text),
            ("at", key.At, ColumnKind.Time),
            ("agent_type", key.AgentType, ColumnKind.Text),
            ("figures", figures.Write(), ColumnKind.Text)
        );

    private Statement Move(FeedPlace to) =>
        new(
            $"INSERT INTO {sql.Table("monitor_figure_feed")} (name, position, since, changed_at) VALUES ('history', @position, @since, {sql.Now}) "
                + "ON CONFLICT (name) DO UPDATE SET position = excluded.position, since = excluded.since, changed_at = excluded.changed_at",
            ("position", to.ToString(), ColumnKind.Text),
            ("since", since, ColumnKind.Time)
        );

    private static Guid[] Runs(IEnumerable<CountedEntry> entries) => [.. entries.Select(entry => entry.RunId).Distinct()];

    private static readonly Dictionary<string, string> Nothing = [];
}
