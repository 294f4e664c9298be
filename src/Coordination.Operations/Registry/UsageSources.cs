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

    private static readonly Sql FoundLimit = Sql.Raw($"{MaxFound}");
    private static readonly Sql RecordLimit = Sql.Raw($"{MaxRecords}");
    private static readonly Sql AddressLimit = Sql.Raw($"{ModelAddress.MaxBytes}");
    private static readonly Sql VoteKind = Sql.Raw($"{BallotRecordKind.Vote}");

    /// <summary>Returns the ballots since a time that have no cursor yet, oldest first.</summary>
    public Task<IReadOnlyList<(Guid Id, DateTimeOffset OpenedAt)>> NewBallotsAsync(
        DateTimeOffset since,
        CancellationToken cancellationToken
    ) =>
        queries.QueryAsync(
            $"""
            SELECT ballot_id, opened_at FROM coordination.ballot b WHERE opened_at >= {since} AND NOT EXISTS (SELECT 1 FROM coordination.monitor_usage_source s WHERE s.id = b.ballot_id)
            ORDER BY opened_at LIMIT {FoundLimit}
            """,
            row => (row.Id("ballot_id"), row.Time("opened_at")),
            cancellationToken
        );

    /// <summary>Returns the watched sources and the running attempts that have new records, and the ballots that need no more watching.</summary>
    public Task<IReadOnlyList<Guid>> ChangedAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var isActive = IsActive(now);
        return queries.QueryAsync(
            $"""
            SELECT s.id AS id FROM coordination.monitor_usage_source s WHERE s.watched AND (
              (SELECT max(seq) FROM coordination.effect_journal j WHERE j.run_id = s.id) > s.journal_seq
              OR (SELECT max(seq) FROM coordination.ballot_record r WHERE r.ballot_id = s.id) > s.record_seq
              OR NOT coalesce((SELECT {isActive} FROM coordination.ballot b WHERE b.ballot_id = s.id), FALSE))
            UNION ALL
            SELECT c.run_id FROM coordination.coord_v1_claims c WHERE c.state = 'open' AND c.owner IS NOT NULL
              AND (SELECT max(seq) FROM coordination.effect_journal j WHERE j.run_id = c.run_id) > coalesce((SELECT journal_seq FROM coordination.monitor_usage_source s WHERE s.id = c.run_id), 0)
            LIMIT {FoundLimit}
            """,
            row => row.Id("id"),
            cancellationToken
        );
    }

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

    private static Sql IsActive(DateTimeOffset now)
    {
        var settled = now - BallotGrace;
        return $"(b.status <> 'Decided' OR coalesce(b.decided_at, b.opened_at) >= {settled})";
    }

    private async Task<Dictionary<Guid, SourceCursor>> CursorsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"SELECT id, journal_seq, record_seq, watched FROM coordination.monitor_usage_source WHERE id {ids:in}",
                ids,
                row =>
                    KeyValuePair.Create(
                        row.Id("id"),
                        new SourceCursor(row.Long("journal_seq"), row.Long("record_seq"), row.Bool("watched"))
                    ),
                cancellationToken
            )
        ).ToDictionary();

    /// <summary>Workers write these rows, so times and texts are bounded before they are read.</summary>
    private Task<IReadOnlyList<CallRecord>> JournalsAsync(Guid[] ids, DateTimeOffset now, CancellationToken cancellationToken) =>
        queries.QueryAsync(
            $"""
            SELECT j.run_id, j.seq, CASE WHEN j.at > {now} THEN {now} WHEN j.at < {DateTimeOffset.UnixEpoch} THEN {DateTimeOffset.UnixEpoch} ELSE j.at END AS bounded_at,
              j.kind, j.step_id, j.compensating, substr(j.tool, 1, 250) AS tool_name, substr(j.class, 1, 20) AS effect_class,
              j.duration_ms IS NOT NULL AS has_duration,
              CASE WHEN j.kind = {JournalKind.InSql.IntentKind} AND j.class = 'pure' THEN substr(j.args, 1, {AddressLimit}) END AS address
            FROM coordination.effect_journal j LEFT JOIN coordination.monitor_usage_source s ON s.id = j.run_id
            WHERE j.run_id {ids:in} AND j.seq > coalesce(s.journal_seq, 0) AND j.seq <= coalesce(s.journal_seq, 0) + {RecordLimit}
            """,
            row => new CallRecord(
                row.Id("run_id"),
                row.Long("seq"),
                row.Time("bounded_at"),
                row.Text("kind"),
                row.Text("step_id"),
                row.Bool("compensating")
            )
            {
                Tool = row.TextOrNull("tool_name"),
                Class = row.TextOrNull("effect_class"),
                HasDuration = row.Bool("has_duration"),
                Address = row.BytesOrNull("address"),
            },
            cancellationToken
        );

    private async Task<ILookup<Guid, (long Seq, BallotRecord? Vote)>> RecordsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"""
                SELECT r.ballot_id, r.seq, CASE WHEN r.kind = '{VoteKind}' THEN r.line END AS vote
                FROM coordination.ballot_record r LEFT JOIN coordination.monitor_usage_source s ON s.id = r.ballot_id WHERE r.ballot_id {ids:in} AND r.seq > coalesce(s.record_seq, 0)
                """,
                ids,
                row =>
                    (
                        Id: row.Id("ballot_id"),
                        Seq: (long)row.Int("seq"),
                        Vote: row.TextOrNull("vote") is { } line ? BallotRecord.Parse(line) : null
                    ),
                cancellationToken
            )
        ).ToLookup(line => line.Id, line => (line.Seq, line.Vote));

    /// <summary>A ballot counts toward the run that opened it. Any other ballot is named after its policy.</summary>
    private async Task<Dictionary<Guid, (UsageSubject Subject, bool IsActive)>> BallotsAsync(
        Guid[] ids,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var isActive = IsActive(now);
        var rows = await queries.QueryAsync(
            $"""
            SELECT b.ballot_id, b.tenant, coalesce(r.name, 'ballot:' || b.policy) AS run_name, coalesce(c.requester, b.requester) AS requested_by,
              c.submitter, {isActive} AS is_active
            FROM coordination.ballot b LEFT JOIN coordination.run r ON r.run_id = b.run_id AND r.tenant = b.tenant LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id
            WHERE b.ballot_id {ids:in}
            """,
            row => KeyValuePair.Create(row.Id("ballot_id"), (SubjectOf(row), row.Bool("is_active"))),
            cancellationToken
        );
        return rows.ToDictionary();
    }

    private async Task<Dictionary<Guid, UsingRun>> RunsAsync(Guid[] ids, CancellationToken cancellationToken) =>
        (
            await QueryAsync(
                $"""
                SELECT r.run_id, r.tenant, r.name AS run_name, coalesce(c.requester, r.requester) AS requested_by, c.submitter, r.plan
                FROM coordination.run r LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id WHERE r.run_id {ids:in}
                """,
                ids,
                row => KeyValuePair.Create(row.Id("run_id"), new UsingRun(SubjectOf(row), UsingStep.In(row.Text("plan")))),
                cancellationToken
            )
        ).ToDictionary();

    private static UsageSubject SubjectOf(Row row) =>
        new(row.Text("tenant"), row.Text("run_name"), row.Text("requested_by"), row.TextOrNull("submitter") ?? "");

    private async Task<IReadOnlyList<T>> QueryAsync<T>(Sql query, Guid[] ids, Func<Row, T> read, CancellationToken cancellationToken) =>
        ids.Length == 0 ? [] : await queries.QueryAsync(query, read, cancellationToken);
}
