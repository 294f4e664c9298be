using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads the table <c>effect_journal</c>.</summary>
internal sealed class JournalReader(IUnitOfWorkFactory units)
{
    public const string Columns =
        "run_id, seq, kind, step_id, compensating, attempt, epoch, worker, at, definition, tool, class, effect_key, args_hash, args, status, result, code, "
        + "detail, retry_at, model, input_tokens, output_tokens, cost_micro_usd, duration_ms, trace_id, hash";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("effect_journal");

    private BatchedQuery<JournalRange, JournalRecord> Batches =>
        LazyInitializer.EnsureInitialized(ref field!, () => new(ReadAsync, ReadAsync));

    /// <summary>Returns the records of one step, or of its compensation, oldest first.</summary>
    public Task<IReadOnlyList<JournalRecord>> OfStepAsync(
        Guid runId,
        string stepId,
        bool compensating,
        CancellationToken cancellationToken
    ) => OfAsync(new JournalRange(runId, stepId, compensating), cancellationToken);

    /// <summary>Returns the records in a range, oldest first.</summary>
    public Task<IReadOnlyList<JournalRecord>> OfAsync(JournalRange range, CancellationToken cancellationToken) =>
        sql.IsSqlite ? ReadAsync(range, cancellationToken) : Batches.QueryAsync(range, cancellationToken);

    /// <summary>Returns the last record from a range's start on for which <see cref="JournalKind.IsPastIndex"/> holds, if there is one.</summary>
    public Task<IReadOnlyList<JournalRecord>> LastPastIndexAsync(JournalRange range, CancellationToken cancellationToken) =>
        WhereAsync(range, $"seq >= {range.First} AND {JournalKind.InSql.IsPastIndex} ORDER BY seq DESC LIMIT 1", cancellationToken);

    /// <summary>Returns the records of a step that have these sequence numbers, oldest first.</summary>
    public Task<IReadOnlyList<JournalRecord>> AtAsync(JournalRange step, long[] seqs, CancellationToken cancellationToken) =>
        WhereAsync(step, $"seq {seqs:in} ORDER BY seq", cancellationToken);

    /// <summary>Returns a run's records after the sequence number <paramref name="after"/>, oldest first.</summary>
    public Task<IReadOnlyList<JournalRecord>> OfRunAsync(Guid runId, long after, int limit, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                $"SELECT {Columns} FROM {table} WHERE run_id = @run AND seq > @after ORDER BY seq LIMIT @limit",
                ("run", runId, ColumnKind.Uuid),
                ("after", after, ColumnKind.Int64),
                ("limit", limit, ColumnKind.Int32)
            ),
            Read,
            cancellationToken
        );

    /// <summary>Reads a row that has the <see cref="Columns"/>.</summary>
    public JournalRecord Read(DbDataReader row) => Read(sql, row);

    /// <inheritdoc cref="Read(DbDataReader)"/>
    public static JournalRecord Read(SqlDialect sql, DbDataReader row)
    {
        string? Words(int column) => row.IsDBNull(column) ? null : row.GetString(column);
        byte[]? Bytes(int column) => row.IsDBNull(column) ? null : row.GetFieldValue<byte[]>(column);
        long? Number(int column) => row.IsDBNull(column) ? null : row.GetInt64(column);
        return new JournalRecord
        {
            RunId = sql.ReadGuid(row, 0),
            Seq = row.GetInt64(1),
            Kind = row.GetString(2),
            StepId = row.GetString(3),
            Compensating = row.GetBoolean(4),
            Attempt = row.GetInt32(5),
            Epoch = row.GetInt64(6),
            Worker = row.GetString(7),
            At = sql.ReadTime(row, 8),
            Definition = Words(9),
            Tool = Words(10),
            Class = Words(11),
            Key = Words(12),
            ArgsHash = Words(13),
            Args = Bytes(14),
            Status = Words(15),
            Result = Bytes(16),
            Code = Words(17),
            Detail = Words(18),
            RetryAt = row.IsDBNull(19) ? null : sql.ReadTime(row, 19),
            Model = Words(20),
            InputTokens = Number(21),
            OutputTokens = Number(22),
            CostMicroUsd = Number(23),
            DurationMs = Number(24),
            TraceId = Words(25),
            Hash = Bytes(26)!,
        };
    }

    private Task<IReadOnlyList<JournalRecord>> WhereAsync(JournalRange step, Sql rest, CancellationToken cancellationToken) =>
        units.QueryAsync(
            sql.Statement(
                $"""
                SELECT {Sql.Raw(Columns)} FROM coordination.effect_journal
                WHERE run_id = {step.RunId} AND step_id = {step.StepId} AND compensating = {step.Compensating} AND {rest}
                """
            ),
            Read,
            cancellationToken
        );

    private Task<IReadOnlyList<JournalRecord>> ReadAsync(JournalRange step, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                OfStep,
                ("run", step.RunId, ColumnKind.Uuid),
                ("first", step.First, ColumnKind.Int64),
                ("last", step.Last, ColumnKind.Int64),
                ("most", step.Limit, ColumnKind.Int64),
                ("step", step.StepId, ColumnKind.Text),
                ("compensating", step.Compensating, ColumnKind.Bool)
            ),
            Read,
            cancellationToken
        );

    /// <summary>The lateral subquery is sorted, so the server runs it once for each step, and returns each step's records in order.</summary>
    private Task<IReadOnlyList<(int, JournalRecord)>> ReadAsync(IReadOnlyList<JournalRange> steps) =>
        units.QueryAsync(
            new Statement(
                OfSteps,
                ("runs", steps.Select(step => step.RunId).ToArray(), ColumnKind.Uuid),
                ("firsts", steps.Select(step => step.First).ToArray(), ColumnKind.Int64),
                ("lasts", steps.Select(step => step.Last).ToArray(), ColumnKind.Int64),
                ("mosts", steps.Select(step => step.Limit).ToArray(), ColumnKind.Int64),
                ("steps", steps.Select(step => step.StepId).ToArray(), ColumnKind.Text),
                ("compensations", steps.Select(step => step.Compensating).ToArray(), ColumnKind.Bool)
            )
            {
                IsFrequent = true,
            },
            row => ((int)row.GetInt64(row.FieldCount - 1) - 1, Read(row))
        );

    private string OfStep =>
        field ??= $"""
            SELECT {Columns} FROM {table} WHERE run_id = @run AND seq >= @first AND seq <= @last
              AND step_id = @step AND compensating = @compensating ORDER BY seq LIMIT @most
            """;

    private string OfSteps =>
        field ??= $"""
            SELECT j.*, r.n FROM unnest(@runs, @firsts, @lasts, @mosts, @steps, @compensations)
              WITH ORDINALITY AS r(run, first, last, most, step, compensating, n)
            CROSS JOIN LATERAL ({PositionalSql.Rewrite(OfStep, name => $"r.{name}")}) AS j
            """;
}

/// <summary>The records of one step, or of its compensation, between two sequence numbers.</summary>
internal sealed record JournalRange(Guid RunId, string StepId, bool Compensating)
{
    public long First { get; init; }
    public long Last { get; init; } = long.MaxValue;

    /// <summary>How many of them are read at most.</summary>
    public long Limit { get; init; } = int.MaxValue;
}
