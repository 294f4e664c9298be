using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads figures over time. A span has at most a hundred points for each agent type, however many runs there were.</summary>
internal sealed class FigureReads
{
    /// <summary>Parts of a span that a trend has.</summary>
    private const int Parts = 12;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(2);
    private readonly Reads reads;
    private readonly SqlDialect sql;
    private readonly TimeProvider time;
    private readonly Dictionary<string, Shared<AgentFigureList>> agents;

    public FigureReads(Reads reads, TimeProvider time)
    {
        (this.reads, sql, this.time) = (reads, reads.Dialect, time);
        agents = FigureSpan.All.ToDictionary(
            span => span.Name,
            span => new Shared<AgentFigureList>(time, Age, cancellationToken => ReadAgentsAsync(span, cancellationToken)),
            StringComparer.Ordinal
        );
    }

    public Task<AgentFigureList> AgentsAsync(FigureSpan span, CancellationToken cancellationToken) =>
        agents[span.Name].GetAsync(cancellationToken);

    /// <param name="span">How far back.</param>
    /// <param name="agentType">Null: all runs.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<FigureSeries> SeriesAsync(FigureSpan span, string? agentType, CancellationToken cancellationToken)
    {
        var (since, now) = await ClockAsync(cancellationToken);
        var points = await PointsAsync(
            span,
            span.FirstAt(now),
            "AND agent_type IN (@runs, @agent_type)",
            cancellationToken,
            ("runs", Figures.Runs, ColumnKind.Text),
            ("agent_type", agentType ?? Figures.Runs, ColumnKind.Text)
        );
        return Of(span, agentType, points, since, now);
    }

    /// <summary>Every point of a span from those that have anything. Pure.</summary>
    public static FigureSeries Of(
        FigureSpan span,
        string? agentType,
        IReadOnlyDictionary<FigureKey, Figures> points,
        DateTimeOffset? since,
        DateTimeOffset now
    )
    {
        Figures At(DateTimeOffset at)
        {
            // Whoever looks at the queues writes down those with something in them, and in the figures of all runs that somebody looked.
            var isLookedAt = points.GetValueOrDefault(new FigureKey(span.Name, at, Figures.Runs))?.Queue is not null;
            var figures = new Figures { Queue = isLookedAt ? 0 : null };
            return points.TryGetValue(new FigureKey(span.Name, at, agentType ?? Figures.Runs), out var own) ? figures.Add(own) : figures;
        }

        var first = span.FirstAt(now);
        var all = Enumerable
            .Range(0, span.Points)
            .Select(place => first + place * span.Point)
            .Select(at => (At: at, Figures: At(at)))
            .ToList();
        var total = all.Aggregate(new Figures(), (sum, point) => sum.Add(point.Figures));
        return new FigureSeries(
            (long)span.Point.TotalMilliseconds,
            since,
            FigurePoint.Of(first, total),
            [
                .. total
                    .Failed.OrderByDescending(cause => cause.Value)
                    .ThenBy(cause => cause.Key, StringComparer.Ordinal)
                    .Select(cause => new FailureCause(cause.Key, cause.Value)),
            ],
            [.. all.Select(point => FigurePoint.Of(point.At, point.Figures))]
        );
    }

    private async Task<AgentFigureList> ReadAgentsAsync(FigureSpan span, CancellationToken cancellationToken)
    {
        var (since, now) = await ClockAsync(cancellationToken);
        var first = span.FirstAt(now);
        var points = await PointsAsync(
            span,
            first,
            "AND agent_type <> @runs",
            cancellationToken,
            new StatementParameter("runs", Figures.Runs, ColumnKind.Text)
        );
        return new AgentFigureList(
            since,
            [
                .. points
                    .GroupBy(point => point.Key.AgentType, StringComparer.Ordinal)
                    .OrderBy(type => type.Key, StringComparer.Ordinal)
                    .Select(type => new AgentFigures(
                        type.Key,
                        FigurePoint.Of(first, type.Aggregate(new Figures(), (sum, point) => sum.Add(point.Value))),
                        Trend(span, first, type)
                    )),
            ]
        );
    }

    private static long[] Trend(FigureSpan span, DateTimeOffset first, IEnumerable<KeyValuePair<FigureKey, Figures>> points)
    {
        var trend = new long[Parts];
        foreach (var (key, figures) in points)
        {
            var place = (int)((key.At - first) / span.Point) * Parts / span.Points;
            trend[Math.Clamp(place, 0, Parts - 1)] += figures.Done + figures.Failed.Values.Sum();
        }
        return trend;
    }

    /// <summary>When counting began, and what time it is for whoever counts.</summary>
    private async Task<(DateTimeOffset? Since, DateTimeOffset Now)> ClockAsync(CancellationToken cancellationToken)
    {
        var clock = await reads.QueryAsync(
            new Statement($"SELECT since, {sql.Now} FROM {sql.Table("monitor_figure_feed")} WHERE name = 'history'"),
            row => (Since: sql.ReadTime(row, 0), Now: sql.ReadTime(row, 1)),
            cancellationToken
        );
        return clock is [var known] ? known : (null, time.GetUtcNow());
    }

    private async Task<IReadOnlyDictionary<FigureKey, Figures>> PointsAsync(
        FigureSpan span,
        DateTimeOffset first,
        string whose,
        CancellationToken cancellationToken,
        params StatementParameter[] parameters
    ) =>
        (
            await reads.QueryAsync(
                new Statement(
                    $"SELECT at, agent_type, figures FROM {sql.Table("monitor_figure")} WHERE span = @span AND at >= @first {whose}",
                    [("span", span.Name, ColumnKind.Text), ("first", first, ColumnKind.Time), .. parameters]
                ),
                row => (Key: new FigureKey(span.Name, sql.ReadTime(row, 0), row.GetString(1)), Figures: Figures.Read(row.GetString(2))),
                cancellationToken
            )
        ).ToDictionary(point => point.Key, point => point.Figures);
}
