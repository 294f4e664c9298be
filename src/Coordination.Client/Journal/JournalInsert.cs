using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The statement that appends to a run's journal, specialized for one kind of writer. Its SQL is built once.</summary>
internal sealed class JournalInsert
{
    private readonly string text;
    private readonly string many;
    private readonly string refusal;

    /// <summary>Appends a record if <paramref name="holder"/> has a row and the condition holds; otherwise the unit of work fails with <paramref name="refusal"/>.</summary>
    public JournalInsert(SqlDialect sql, string holder, string condition, string refusal)
    {
        this.refusal = refusal;
        text = Text("", "");
        // The batch form looks up the claim holder and the preceding record for each row.
        many = PositionalSql.Rewrite(Text("{rows} CROSS JOIN ", "LATERAL "), name => $"r.\"{name}\"");

        string Text(string rows, string each) =>
            $"""
                INSERT INTO {sql.Table("effect_journal")} ({JournalReader.Columns})
                SELECT @run, COALESCE(l.seq, 0) + 1, @kind, @step, @compensating, @attempt, @epoch, @worker, @at, @definition, @tool, @class, @key, @args_hash, @args,
                  @status, @result, @code, @detail, @retry_at, @model, @input_tokens, @output_tokens, @cost, @duration, @trace,
                  {sql.Chain("COALESCE(l.hash, @start)", "COALESCE(l.seq, 0) + 1", "@digest")}
                FROM {rows}{each}{holder} AS c
                LEFT JOIN {each}(SELECT seq, hash FROM {sql.Table("effect_journal_hash")}
                  WHERE run_id = @run ORDER BY seq DESC LIMIT 1) AS l ON TRUE
                WHERE {condition}
                """;
    }

    /// <param name="record">The record to append.</param>
    /// <param name="more">The parameters that the holder and the condition need in addition to the record's values.</param>
    public Statement Of(JournalRecord record, params ReadOnlySpan<StatementParameter> more) =>
        new(
            text,
            [
                .. Values(record),
                .. more,
                ("start", JournalChain.Start, ColumnKind.Bytes),
                ("digest", JournalChain.Digest(record), ColumnKind.Bytes),
            ]
        )
        {
            ForMany = many,
            BuildsOn = record.RunId,
            MustAffect = refusal,
        };

    private static StatementParameter[] Values(JournalRecord record) =>
        [
            ("run", record.RunId, ColumnKind.Uuid),
            ("kind", record.Kind, ColumnKind.Text),
            ("step", record.StepId, ColumnKind.Text),
            ("compensating", record.Compensating, ColumnKind.Bool),
            ("attempt", record.Attempt, ColumnKind.Int32),
            ("epoch", record.Epoch, ColumnKind.Int64),
            ("worker", record.Worker, ColumnKind.Text),
            ("at", record.At, ColumnKind.Time),
            ("definition", record.Definition, ColumnKind.Text),
            ("tool", record.Tool, ColumnKind.Text),
            ("class", record.Class, ColumnKind.Text),
            ("key", record.Key, ColumnKind.Text),
            ("args_hash", record.ArgsHash, ColumnKind.Text),
            ("args", record.Args, ColumnKind.Bytes),
            ("status", record.Status, ColumnKind.Text),
            ("result", record.Result, ColumnKind.Bytes),
            ("code", record.Code, ColumnKind.Text),
            ("detail", record.Detail, ColumnKind.Text),
            ("retry_at", record.RetryAt, ColumnKind.Time),
            ("model", record.Model, ColumnKind.Text),
            ("input_tokens", record.InputTokens, ColumnKind.Int64),
            ("output_tokens", record.OutputTokens, ColumnKind.Int64),
            ("cost", record.CostMicroUsd, ColumnKind.Int64),
            ("duration", record.DurationMs, ColumnKind.Int64),
            ("trace", record.TraceId, ColumnKind.Text),
        ];
}
