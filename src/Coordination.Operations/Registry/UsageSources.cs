using System.Data.Common;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;

namespace Coordination.Operations;

/// <summary>How far the journal and the ballot record of a run or a ballot are counted.</summary>
/// <param name="JournalSeq">The last counted journal record.</param>
/// <param name="RecordSeq">The last counted line of the ballot's record.</param>
/// <param name="IsWatched">More may follow without an entry in a run's history.</param>
internal readonly record struct SourceCursor(long JournalSeq, long RecordSeq, bool IsWatched)
{
    /// <summary>The journal may have more records already. It is not stored.</summary>
    public bool IsTruncated { get; init; }
}

/// <summary>Finds the runs and ballots that have uncounted records, and reads their uses.</summary>
internal sealed class UsageSources(IQueries queries)
{
    /// <summary>The most ids that one search returns.</summary>
    public const int MaxFound = 1_000;

    /// <summary>The most journal records of one run that are counted at once.</summary>
    public const int MaxRecords = 1_000;

    /// <summary>Covers ballots that commit late, and voters that are still working when their ballot is decided.</summary>
    public static readonly TimeSpan BallotGrace = TimeSpan.FromMinutes(10);

    private readonly SqlDialect sql = queries.Dialect;
    private readonly string sources = queries.Dialect.Table("monitor_usage_source");
    private readonly string journal = queries.Dialect.Table("effect_journal");
    private readonly string ballots = queries.Dialect.Table("ballot");
    private readonly string records = queries.Dialect.Table("ballot_record");
    private readonly string runs = queries.Dialect.Table("run");
    private readonly string chains = queries.Dialect.Table("run_chain");

    /// <summary>Returns the ballots since a time that have no cursor yet, oldest first.</summary>
    public Task<IReadOnlyList<(Guid Id, DateTimeOffset OpenedAt)>> NewBallotsAsync(
        DateTimeOffset since,
        CancellationToken cancellationToken
    ) =>
        queries.QueryAsync(
            new Statement(
                $"""
                SELECT ballot_id, opened_at FROM {ballots} b WHERE opened_at >= @since AND NOT EXISTS (SELECT 1 FROM {sources} s WHERE s.id = b.ballot_id)
                ORDER BY opened_at LIMIT {MaxFound}
                """,
                ("since", since, ColumnKind.Time)
            ),
            row => (sql.ReadGuid(row, 0), sql.ReadTime(row, 1)),
            cancellationToken
        );

    /// <summary>Returns the watched sources and the running attempts that have new records, and the ballots that need no more watching.</summary>
    public Task<IReadOnlyList<Guid>> ChangedAsync(DateTimeOffset now, CancellationToken cancellationToken) =>
        queries.QueryAsync(
            new Statement(
                $"""
                SELECT s.id FROM {sources} s WHERE s.watched AND (
                  (SELECT max(seq) FROM {journal} j WHERE j.run_id = s.id) > s.journal_seq
                  OR (SELECT max(seq) FROM {records} r WHERE r.ballot_id = s.id) > s.record_seq
                  OR NOT coalesce((SELECT {IsActive} FROM {ballots} b WHERE b.ballot_id = s.id), FALSE))
                UNION ALL
                SELECT c.run_id FROM {sql.Table("coord_v1_claims")} c WHERE c.state = 'open' AND c.owner IS NOT NULL
                  AND (SELECT max(seq) FROM {journal} j WHERE j.run_id = c.run_id) > coalesce((SELECT journal_seq FROM {sources} s WHERE s.id = c.run_id), 0)
                LIMIT {MaxFound}
                """,
                Settled(now)
            ),
            row => sql.ReadGuid(row, 0),
            cancellationToken
        );

    /// <summary>Returns the new uses of some runs and ballots, and the cursors that have moved.</summary>
    public async Task<(List<Use> Uses, Dictionary<Guid, SourceCursor> Moved)> ReadAsync(
        Guid[] ids,
        ILookup<Guid, SentAttempt> attempts,
        UsageRules rules,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var cursors = await CursorsAsync(ids, cancellationToken);
        var lines = (await JournalsAsync(ids, now, cancellationToken)).ToLookup(line => line.RunId);
        var found = await BallotsAsync(ids, now, cancellationToken);
        var votes = await RecordsAsync([.. found.Keys], cancellationToken);
        var users = await RunsAsync([.. ids.Where(id => attempts.Contains(id) || lines.Contains(id))], cancellationToken);
        var (uses, moved) = (new List<Use>(), new Dictionary<Guid, SourceCursor>());
        foreach (var id in ids)
        {
            // A run that retention has already deleted cannot be attributed.
            var (run, ballot, before) = (users.GetValueOrDefault(id), found.GetValueOrDefault(id), cursors.GetValueOrDefault(id));
            if (run is not null)
                uses.AddRange(attempts[id].SelectMany(attempt => rules.Of(attempt, run)));
            uses.AddRange(lines[id].SelectMany(line => rules.Of(line, run, ballot.Subject)));
            uses.AddRange(votes[id].Where(line => line.Vote is not null).SelectMany(line => rules.Of(line.Vote!, ballot.Subject)));
            var isTruncated = lines[id].Count() == MaxRecords;
            var after = new SourceCursor(
                lines[id].Select(line => line.Seq).DefaultIfEmpty(before.JournalSeq).Max(),
                votes[id].Select(line => line.Seq).DefaultIfEmpty(before.RecordSeq).Max(),
                ballot.IsActive || isTruncated
            )
            {
                IsTruncated = isTruncated,
            };
            if (after != before || (found.ContainsKey(id) && !cursors.ContainsKey(id)))
                moved[id] = after;
        }
        return (uses, moved);
    }

    private const string IsActive = "(b.status <> 'Decided' OR coalesce(b.decided_at, b.opened_at) >= @settled)";

    private static StatementParameter Settled(DateTimeOffset now) => ("settled", now - BallotGrace, ColumnKind.Time);

    private async Task<Dictionary<Guid, SourceCursor>> CursorsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"SELECT id, journal_seq, record_seq, watched FROM {sources} WHERE {sql.AnyOf("id", "@ids")}",
                ids,
                row => KeyValuePair.Create(sql.ReadGuid(row, 0), new SourceCursor(row.GetInt64(1), row.GetInt64(2), row.GetBoolean(3))),
                cancellationToken
            )
        ).ToDictionary();

    /// <summary>Workers write these rows, so times and texts are bounded before they are read.</summary>
    private Task<IReadOnlyList<CallRecord>> JournalsAsync(Guid[] ids, DateTimeOffset now, CancellationToken cancellationToken) =>
        queries.QueryAsync(
            new Statement(
                $"""
                SELECT j.run_id, j.seq, CASE WHEN j.at > @now THEN @now WHEN j.at < @earliest THEN @earliest ELSE j.at END,
                  j.kind, j.step_id, j.compensating, substr(j.tool, 1, 250), substr(j.class, 1, 20), j.duration_ms IS NOT NULL,
                  CASE WHEN j.kind = '{JournalKind.Intent}' AND j.class = 'pure' THEN substr(j.args, 1, {ModelAddress.MaxBytes}) END
                FROM {journal} j LEFT JOIN {sources} s ON s.id = j.run_id
                WHERE {sql.AnyOf(
                    "j.run_id",
                    "@ids"
                )} AND j.seq > coalesce(s.journal_seq, 0) AND j.seq <= coalesce(s.journal_seq, 0) + {MaxRecords}
                """,
                ("ids", ids, ColumnKind.Uuid),
                ("now", now, ColumnKind.Time),
                ("earliest", DateTimeOffset.UnixEpoch, ColumnKind.Time)
            ),
            row => new CallRecord(
                sql.ReadGuid(row, 0),
                row.GetInt64(1),
                sql.ReadTime(row, 2),
                row.GetString(3),
                row.GetString(4),
                row.GetBoolean(5)
            )
            {
                Tool = row.Text(6),
                Class = row.Text(7),
                HasDuration = row.GetBoolean(8),
                Address = row.IsDBNull(9) ? null : row.GetFieldValue<byte[]>(9),
            },
            cancellationToken
        );

    private async Task<ILookup<Guid, (long Seq, BallotRecord? Vote)>> RecordsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"""
                SELECT r.ballot_id, r.seq, CASE WHEN r.kind = '{BallotRecordKind.Vote}' THEN r.line END
                FROM {records} r LEFT JOIN {sources} s ON s.id = r.ballot_id WHERE {sql.AnyOf(
                    "r.ballot_id",
                    "@ids"
                )} AND r.seq > coalesce(s.record_seq, 0)
                """,
                ids,
                row =>
                    (Id: sql.ReadGuid(row, 0), Seq: (long)row.GetInt32(1), Vote: row.Text(2) is { } line ? BallotRecord.Parse(line) : null),
                cancellationToken
            )
        ).ToLookup(line => line.Id, line => (line.Seq, line.Vote));

    /// <summary>A ballot counts toward the run that opened it. Any other ballot is named after its policy.</summary>
    private async Task<Dictionary<Guid, (UsageSubject Subject, bool IsActive)>> BallotsAsync(
        Guid[] ids,
        DateTimeOffset now,
        CancellationToken cancellationToken
    ) =>
        (
            await queries.QueryAsync(
                new Statement(
                    $"""
                    SELECT b.ballot_id, b.tenant, coalesce(r.name, 'ballot:' || b.policy), coalesce(c.requester, b.requester), c.submitter, {IsActive}
                    FROM {ballots} b LEFT JOIN {runs} r ON r.run_id = b.run_id AND r.tenant = b.tenant LEFT JOIN {chains} c ON c.run_id = r.run_id
                    WHERE {sql.AnyOf("b.ballot_id", "@ids")}
                    """,
                    ("ids", ids, ColumnKind.Uuid),
                    Settled(now)
                ),
                row => KeyValuePair.Create(sql.ReadGuid(row, 0), (SubjectOf(row), row.GetBoolean(5))),
                cancellationToken
            )
        ).ToDictionary();

    private async Task<Dictionary<Guid, UsingRun>> RunsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"""
                SELECT r.run_id, r.tenant, r.name, coalesce(c.requester, r.requester), c.submitter, r.plan
                FROM {runs} r LEFT JOIN {chains} c ON c.run_id = r.run_id WHERE {sql.AnyOf("r.run_id", "@ids")}
                """,
                ids,
                row => KeyValuePair.Create(sql.ReadGuid(row, 0), new UsingRun(SubjectOf(row), UsingStep.In(row.GetString(5)))),
                cancellationToken
            )
        ).ToDictionary();

    private static UsageSubject SubjectOf(DbDataReader row) => new(row.GetString(1), row.GetString(2), row.GetString(3), row.Text(4) ?? "");

    private async Task<IReadOnlyList<T>> QueryAsync<T>(
        string text,
        Guid[] ids,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken
    ) => ids.Length == 0 ? [] : await queries.QueryAsync(new Statement(text, ("ids", ids, ColumnKind.Uuid)), read, cancellationToken);
}
