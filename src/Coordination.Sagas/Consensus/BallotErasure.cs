using System.Buffers.Binary;
using System.Data.Common;
using System.Security.Cryptography;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Sagas.Consensus;

/// <summary>Erases the content of a stored ballot, inside the transaction that has queued the ballot's unsealed row in <c>erasure</c>.</summary>
internal static class BallotErasure
{
    /// <summary>Verifies the ballot, rewrites it and stores the verdict. Returns the fault that verification found, without content, or null.</summary>
    /// <exception cref="GuardFailedException">The ballot is undecided, because it was opened after the caller's check.</exception>
    public static async Task<string?> EraseAsync(IUnitOfWork work, Guid ballotId, CancellationToken cancellationToken)
    {
        var sql = work.Dialect;
        await LockIdAsync(work, ballotId, cancellationToken);
        var row = await LockRowAsync(work, ballotId, cancellationToken);
        if (row is { Status: nameof(BallotStatus.Voting) or nameof(BallotStatus.People) })
            throw new GuardFailedException($"ballot {ballotId} is decided");
        var lines = await LinesAsync(work, ballotId, cancellationToken);
        var verdict = new BallotVerdict();
        if (row is not null)
            verdict = Rewrite(work, row, lines, await FaultAsync(work, row, lines, cancellationToken));
        else if (lines.Count > 0)
            verdict = Rewrite(work, new BallotSaga { CorrelationId = ballotId }, lines, "the ballot's row was missing.");
        work.Execute(
            new Statement(
                $$"""
                UPDATE {{sql.Table("ballot_rejection")}}
                SET problems = '[{"code":"' || reason || '","path":"ballot","message":"{{Erased.Text}}"}]'
                WHERE ballot_id = @ballot
                """,
                Id(ballotId)
            )
        );
        work.Execute(
            new Statement(
                $"UPDATE {sql.Table("erasure")} SET ballot_verdict = @verdict WHERE id = @ballot",
                Id(ballotId),
                ("verdict", verdict.ToText(), ColumnKind.Text)
            )
        );
        return verdict.Fault;
    }

    /// <summary>Whether a ballot that has no row, or its run, was erased. It waits for an erasure of the ballot that is in progress.</summary>
    public static async Task<bool> ForbidsOpeningAsync(
        IUnitOfWork work,
        Guid ballotId,
        Guid? runId,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        await LockIdAsync(work, ballotId, cancellationToken);
        var erased = new Statement(
            $"SELECT 1 FROM {work.Dialect.Table("erasure")} WHERE id = @ballot OR (id = @run AND tenant = @tenant)",
            Id(ballotId),
            ("run", runId, ColumnKind.Uuid),
            ("tenant", tenant, ColumnKind.Text)
        );
        return (await work.QueryAsync(erased, _ => true, cancellationToken)).Count > 0;
    }

    /// <summary>The query for the immutable decision, which <see cref="ReadDecision"/> reads.</summary>
    public static Statement DecisionOf(SqlDialect sql, Guid ballotId) =>
        new($"SELECT outcome, option, decided_by FROM {sql.Table("coord_v1_decisions")} WHERE ballot_id = @ballot", Id(ballotId));

    public static RecordedDecision ReadDecision(DbDataReader row) => new(row.GetString(0), Text(row, 1), row.GetString(2), []);

    private static async Task<string?> FaultAsync(
        IUnitOfWork work,
        BallotSaga row,
        IReadOnlyList<BallotRecordRow> lines,
        CancellationToken cancellationToken
    )
    {
        // A deviation quotes its line, so only the line's number is kept.
        if (BallotAudit.Faults([.. lines.Select(line => (line.Line, line.Hash))], row.RecordHash) is [var fault, ..])
            return fault.Split(':', 2) is [var place, _] ? $"{place} did not pass verification." : fault;
        var record = lines.Select(line => BallotRecord.Parse(line.Line)).ToList();
        var stored = await work.QueryAsync(DecisionOf(work.Dialect, row.CorrelationId), ReadDecision, cancellationToken);
        return BallotAudit.DecisionFault(record, stored.SingleOrDefault())
            ?? BallotAudit.DecisionFault(record, new RecordedDecision(row.Outcome ?? "", row.Option, row.DecidedBy ?? "", []));
    }

    private static BallotVerdict Rewrite(IUnitOfWork work, BallotSaga row, IReadOnlyList<BallotRecordRow> lines, string? fault)
    {
        var erased = fault is null ? ErasedBallot.OfIntact(lines.Select(line => line.Line)) : ErasedBallot.OfDamaged(row, lines);
        var verdict = new BallotVerdict
        {
            Fault = fault,
            Signed = fault is null && erased.State.Opening.Policy.Signed,
            Lines = lines.Count,
            HashBefore = row.RecordHash,
            HashAfter = erased.State.RecordHash,
        };
        foreach (var (i, line) in lines.Index())
        {
            var (text, hash) = erased.Lines[i];
            work.Execute(
                new Statement(
                    $"UPDATE {work.Dialect.Table("ballot_record")} SET line = @line, hash = @hash WHERE ballot_id = @ballot AND seq = @seq",
                    Id(row.CorrelationId),
                    ("seq", line.Seq, ColumnKind.Int32),
                    ("line", text, ColumnKind.Text),
                    ("hash", hash, ColumnKind.Text)
                )
            );
            if (line.Kind == BallotRecordKind.Decided)
                verdict = verdict with { DecisionHashBefore = line.Hash, DecisionHashAfter = hash };
        }
        // The new version fails the commit of any message that has read the ballot before.
        work.Execute(
            new Statement(
                $"UPDATE {work.Dialect.Table("ballot")} SET version = version + 1, requester = @erased, question = @erased, opening = @opening, "
                    + "progress = @progress, record_hash = @hash WHERE ballot_id = @ballot",
                Id(row.CorrelationId),
                ("erased", Erased.Text, ColumnKind.Text),
                ("opening", JsonSerializer.Serialize(erased.State.Opening, BallotJson.Default.BallotOpening), ColumnKind.Text),
                ("progress", JsonSerializer.Serialize(erased.State, BallotJson.Default.BallotState), ColumnKind.Text),
                ("hash", erased.State.RecordHash, ColumnKind.Text)
            )
        );
        return verdict;
    }

    // A ballot that is not opened yet has no row to lock.
    private static async Task LockIdAsync(IUnitOfWork work, Guid ballotId, CancellationToken cancellationToken)
    {
        if (work.Dialect.OneAtATime(BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(ballotId.ToByteArray()))) is { } turn)
            await work.QueryAsync(turn, _ => true, cancellationToken);
    }

    private static async Task<BallotSaga?> LockRowAsync(IUnitOfWork work, Guid ballotId, CancellationToken cancellationToken)
    {
        var sql = work.Dialect;
        var rows = await work.QueryAsync(
            new Statement(
                "SELECT status, opening, record_hash, round, outcome, option, decided_by, opened_at, decided_at "
                    + $"FROM {sql.Table("ballot")} WHERE ballot_id = @ballot {sql.ForUpdate}",
                Id(ballotId)
            ),
            row => new BallotSaga
            {
                CorrelationId = ballotId,
                Status = row.GetString(0),
                Opening = row.GetString(1),
                RecordHash = row.GetString(2),
                Round = row.GetInt32(3),
                Outcome = Text(row, 4),
                Option = Text(row, 5),
                DecidedBy = Text(row, 6),
                OpenedAt = sql.ReadTime(row, 7),
                DecidedAt = row.IsDBNull(8) ? null : sql.ReadTime(row, 8),
            },
            cancellationToken
        );
        return rows.SingleOrDefault();
    }

    private static ValueTask<IReadOnlyList<BallotRecordRow>> LinesAsync(
        IUnitOfWork work,
        Guid ballotId,
        CancellationToken cancellationToken
    ) =>
        work.QueryAsync(
            new Statement(
                $"SELECT seq, at, kind, line, hash FROM {work.Dialect.Table("ballot_record")} WHERE ballot_id = @ballot ORDER BY seq",
                Id(ballotId)
            ),
            row => new BallotRecordRow
            {
                Seq = row.GetInt32(0),
                At = work.Dialect.ReadTime(row, 1),
                Kind = row.GetString(2),
                Line = row.GetString(3),
                Hash = row.GetString(4),
            },
            cancellationToken
        );

    private static StatementParameter Id(Guid ballotId) => ("ballot", ballotId, ColumnKind.Uuid);

    private static string? Text(DbDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}
