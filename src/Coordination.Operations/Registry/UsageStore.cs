using System.Runtime.InteropServices;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The uses that a pass adds to one row.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct UsageSum(long Uses, DateTimeOffset LastAt)
{
    public UsageSum Plus(DateTimeOffset at) => new(Uses + 1, at > LastAt ? at : LastAt);
}

/// <summary>Writes the usage tables.</summary>
internal sealed class UsageStore(IUnitOfWorkFactory units)
{
    private const string Overtaken = "another process has counted these uses";
    private const string KeyColumns = "kind, name, agent_type, effect_class, tenant, run_name, requester, started_by";
    private const int MaxChanges = 5_000;

    private readonly SqlDialect sql = units.Dialect;
    private readonly StoreQueries queries = new(units);
    private readonly string usage = units.Dialect.Table("monitor_usage");
    private readonly string feed = units.Dialect.Table("monitor_usage_feed");
    private readonly string sources = units.Dialect.Table("monitor_usage_source");
    private readonly string declared = units.Dialect.Table("monitor_usage_declared");

    /// <summary>Starts the feed 30 days back, so that it counts what the database still has of that time.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        var (end, now) = await HistoryFeed.EndAsync(queries, cancellationToken);
        var (start, runs) = (UsageDays.Start(now), sql.Table("run"));
        StatementParameter from = ("from", start, ColumnKind.Time);
        // Only runs have an index on time. Retention deletes in the same order, so nothing is missing after the end of the oldest finished run.
        var found = await units.QueryAsync(
            new Statement(
                $"""
                SELECT (SELECT min({HistoryFeed.Column(sql)}) FROM {sql.Table("run_history")} WHERE run_id IN (
                    SELECT run_id FROM (SELECT run_id FROM {runs} WHERE accepted_at < @from ORDER BY accepted_at DESC LIMIT 1) earlier
                    UNION ALL SELECT run_id FROM (SELECT run_id FROM {runs} WHERE accepted_at >= @from ORDER BY accepted_at LIMIT 100) later)),
                  (SELECT ended_at FROM {runs} WHERE ended_at IS NOT NULL ORDER BY accepted_at LIMIT 1)
                """,
                from
            ),
            row => (First: Math.Min(row.Long(0) ?? end.Settled, end.Settled), OldestEnd: sql.Time(row, 1) ?? now),
            cancellationToken
        );
        var (first, oldestEnd) = found[0];
        await units.ExecuteAsync(
            new Statement(
                $"""
                INSERT INTO {feed} (id, version, position, history_from, ballots_from, complete_since, changed_at)
                VALUES (1, 0, @position, @from, @from, @complete, @from) ON CONFLICT (id) DO NOTHING
                """,
                ("position", new FeedPlace(first, first, []).ToString(), ColumnKind.Text),
                from,
                ("complete", oldestEnd > start ? oldestEnd : start, ColumnKind.Time)
            ),
            cancellationToken
        );
    }

    public Task<IReadOnlyList<UsageKey>> KeysAsync(DateTimeOffset day, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement($"SELECT {KeyColumns} FROM {usage} WHERE day = @day", ("day", day, ColumnKind.Time)),
            row => new UsageKey(
                row.GetString(0),
                row.GetString(1),
                row.GetString(2),
                row.GetString(3),
                new UsageSubject(row.GetString(4), row.GetString(5), row.GetString(6), row.GetString(7))
            ),
            cancellationToken
        );

    /// <summary>Commits a pass. Returns false, and writes nothing, if the stored version is no longer that of <paramref name="state"/>.</summary>
    public async Task<bool> TryCommitAsync(
        FeedState state,
        IReadOnlyDictionary<(DateTimeOffset Day, UsageKey Key), UsageSum> sums,
        IReadOnlyDictionary<Guid, SourceCursor> cursors,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        await using var work = units.Create(alone: true);
        // This statement comes first: its row lock makes competing passes wait instead of deadlocking.
        work.Execute(Move(state));
        foreach (var ((day, key), sum) in sums)
            work.Execute(Add(day, key, sum));
        foreach (var (id, cursor) in cursors)
            work.Execute(Put(id, cursor, UsageDays.Of(now)));
        try
        {
            await work.CommitAsync(cancellationToken);
            return true;
        }
        catch (GuardFailedException)
        {
            return false;
        }
    }

    /// <summary>Deletes a batch of expired counts and cursors. Returns true if more may remain. A deleted cursor covered only records that are too old to count.</summary>
    public async Task<bool> ForgetAsync(CancellationToken cancellationToken)
    {
        var (_, now) = await FeedState.ReadAsync(queries, cancellationToken);
        var hasMore = false;
        foreach (var (table, old) in new[] { (usage, "day < @first"), (sources, "day < @first AND NOT watched") })
        {
            // One more day is kept for a pass that began before midnight.
            var delete = new Statement(
                sql.DeleteSome(table, old),
                ("first", UsageDays.Start(now).AddDays(-1), ColumnKind.Time),
                ("limit", MaxChanges, ColumnKind.Int64)
            );
            hasMore |= await units.ExecuteAsync(delete, cancellationToken) == MaxChanges;
        }
        return hasMore;
    }

    /// <summary>Records since when each tool and MCP server has been declared, which announcements do not say.</summary>
    public async Task NoteDeclarationsAsync(CancellationToken cancellationToken)
    {
        var current = (await Declarations.ReadAsync(queries, cancellationToken)).Values.SelectMany(type => type.Items).ToHashSet();
        var known = await DeclaredSinceAsync(queries, cancellationToken);
        var changes = current
            .Except(known.Keys)
            .Concat(known.Keys.Except(current))
            .Take(MaxChanges)
            .OrderBy(item => item.Kind, StringComparer.Ordinal)
            .ThenBy(item => item.Name, StringComparer.Ordinal)
            .ToList();
        if (changes.Count == 0)
            return;
        await using var work = units.Create(alone: true);
        foreach (var item in changes)
            work.Execute(
                new Statement(
                    current.Contains(item)
                        ? $"INSERT INTO {declared} (kind, name, since) VALUES (@kind, @name, {sql.Now}) ON CONFLICT (kind, name) DO NOTHING"
                        : $"DELETE FROM {declared} WHERE kind = @kind AND name = @name",
                    ("kind", item.Kind, ColumnKind.Text),
                    ("name", item.Name, ColumnKind.Text)
                )
            );
        await work.CommitAsync(cancellationToken);
    }

    public static async Task<Dictionary<(string Kind, string Name), DateTimeOffset>> DeclaredSinceAsync(
        IQueries queries,
        CancellationToken cancellationToken
    ) =>
        (
            await queries.QueryAsync(
                new Statement($"SELECT kind, name, since FROM {queries.Dialect.Table("monitor_usage_declared")}"),
                row => KeyValuePair.Create((row.GetString(0), row.GetString(1)), queries.Dialect.ReadTime(row, 2)),
                cancellationToken
            )
        ).ToDictionary();

    private Statement Move(FeedState state) =>
        new(
            $"""
            UPDATE {feed} SET version = version + 1, position = @position, history_from = @history, ballots_from = @ballots, counted_until = @until,
              changed_at = {sql.Now} WHERE id = 1 AND version = @version
            """,
            ("position", state.Position.ToString(), ColumnKind.Text),
            ("history", state.HistoryFrom, ColumnKind.Time),
            ("ballots", state.BallotsFrom, ColumnKind.Time),
            ("until", state.CountedUntil, ColumnKind.Time),
            ("version", state.Version, ColumnKind.Int64)
        )
        {
            MustAffect = Overtaken,
        };

    private Statement Add(DateTimeOffset day, UsageKey key, UsageSum sum) =>
        new(
            $"""
            INSERT INTO {usage} AS u (day, id, {KeyColumns}, uses, last_at)
            VALUES (@day, @id, @kind, @name, @agent, @class, @tenant, @run, @requester, @started_by, @uses, @last)
            ON CONFLICT (day, id) DO UPDATE SET uses = u.uses + excluded.uses, last_at = CASE WHEN excluded.last_at > u.last_at THEN excluded.last_at ELSE u.last_at END
            """,
            ("day", day, ColumnKind.Time),
            ("id", key.ToId(), ColumnKind.Uuid),
            ("kind", key.Kind, ColumnKind.Text),
            ("name", key.Name, ColumnKind.Text),
            ("agent", key.AgentType, ColumnKind.Text),
            ("class", key.EffectClass, ColumnKind.Text),
            ("tenant", key.Subject.Tenant, ColumnKind.Text),
            ("run", key.Subject.RunName, ColumnKind.Text),
            ("requester", key.Subject.Requester, ColumnKind.Text),
            ("started_by", key.Subject.StartedBy, ColumnKind.Text),
            ("uses", sum.Uses, ColumnKind.Int64),
            ("last", sum.LastAt, ColumnKind.Time)
        );

    private Statement Put(Guid id, SourceCursor cursor, DateTimeOffset day) =>
        new(
            $"""
            INSERT INTO {sources} (id, journal_seq, record_seq, watched, day) VALUES (@id, @journal, @record, @watched, @day)
            ON CONFLICT (id) DO UPDATE SET journal_seq = excluded.journal_seq, record_seq = excluded.record_seq, watched = excluded.watched, day = excluded.day
            """,
            ("id", id, ColumnKind.Uuid),
            ("journal", cursor.JournalSeq, ColumnKind.Int64),
            ("record", cursor.RecordSeq, ColumnKind.Int64),
            ("watched", cursor.IsWatched, ColumnKind.Bool),
            ("day", day, ColumnKind.Time)
        );
}
