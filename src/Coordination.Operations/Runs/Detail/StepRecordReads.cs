using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads a step's journal records with their arguments and results, up to a limit.</summary>
internal sealed class StepRecordReads(Reads reads)
{
    private const int MaxRecords = 10_000;
    private const long MaxBytes = 32 * 1024 * 1024;

    private readonly SqlDialect sql = reads.Dialect;

    /// <summary>Returns the first records, and whether there are more. A result that is stored externally stays a reference.</summary>
    public async Task<(IReadOnlyList<JournalRecord> Records, bool More)> FirstAsync(
        RunFile file,
        string step,
        CancellationToken cancellationToken
    )
    {
        var rows = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT seq, at, kind, compensating, attempt, epoch, worker, tool, class, effect_key, args_hash, status, code, detail, model, input_tokens,
                  output_tokens, cost_micro_usd, duration_ms, CASE WHEN bytes <= {MaxBytes} THEN args END, CASE WHEN bytes <= {MaxBytes} THEN result END,
                  bytes <= {MaxBytes}
                FROM (SELECT j.*, b.args, {StepActivity.ResultWithoutHistory} AS result,
                    sum(coalesce(length(b.args), 0) + coalesce(length({StepActivity.ResultWithoutHistory}), 0)) OVER (ORDER BY j.seq) AS bytes
                  FROM {sql.Table("coord_v1_journal")} j JOIN {sql.Table("monitor_journal_body")} b ON b.run_id = j.run_id AND b.seq = j.seq
                  WHERE j.run_id = @run AND j.step_id = @step{(file.Moment is null ? "" : " AND j.at <= @until")}
                    AND {StepActivity.IsNotHistory}
                  ORDER BY j.seq LIMIT {MaxRecords + 1}) AS records
                ORDER BY seq
                """,
                [
                    ("run", file.Run.RunId, ColumnKind.Uuid),
                    ("step", step, ColumnKind.Text),
                    .. file.WrittenUntil is { } end ? [("until", end, ColumnKind.Time)] : Array.Empty<StatementParameter>(),
                ]
            ),
            row => row.GetBoolean(21) ? Read(row, file.Run.RunId, step) : null,
            cancellationToken
        );
        List<JournalRecord> records = [.. rows.Take(MaxRecords).OfType<JournalRecord>()];
        return (records, records.Count < rows.Count);
    }

    /// <summary>Loads the results that are stored externally, as far as they fit the limit.</summary>
    public async Task<IReadOnlyList<JournalRecord>> WithResultsAsync(
        IReadOnlyList<JournalRecord> records,
        CancellationToken cancellationToken
    )
    {
        const int MaxLoads = 32;
        var (whole, room, loads) = (records.ToArray(), MaxBytes, 0);
        foreach (var (index, record) in records.Index())
        {
            if (record.Elsewhere is not { Bytes: >= 0 } body || body.Bytes > room || ++loads > MaxLoads)
                continue;
            room -= body.Bytes;
            if (await reads.Bodies.FindAsync(record.RunId, body, cancellationToken) is { } result)
                whole[index] = record with { Result = result, Elsewhere = null };
        }
        return whole;
    }

    private JournalRecord Read(DbDataReader row, Guid runId, string step)
    {
        var result = row.IsDBNull(20) ? null : row.GetFieldValue<byte[]>(20);
        var elsewhere = BodyReference.InResult(result);
        return new JournalRecord
        {
            RunId = runId,
            StepId = step,
            Seq = row.GetInt64(0),
            At = sql.ReadTime(row, 1),
            Kind = row.GetString(2),
            Compensating = row.GetBoolean(3),
            Attempt = row.GetInt32(4),
            Epoch = row.GetInt64(5),
            Worker = row.GetString(6),
            Tool = row.Text(7),
            Class = row.Text(8),
            Key = row.Text(9),
            ArgsHash = row.Text(10),
            Status = row.Text(11),
            Code = row.Text(12),
            Detail = row.Text(13),
            Model = row.Text(14),
            InputTokens = row.Long(15),
            OutputTokens = row.Long(16),
            CostMicroUsd = row.Long(17),
            DurationMs = row.Long(18),
            Args = row.IsDBNull(19) ? null : row.GetFieldValue<byte[]>(19),
            Result = elsewhere is null ? result : null,
            Elsewhere = elsewhere,
        };
    }
}
