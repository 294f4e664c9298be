using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Sums over the journal of one step, without its compensation.</summary>
internal sealed record StepActivity(Guid RunId, string StepId)
{
    /// <summary>The SQL condition for a record of a model call.</summary>
    public const string IsModelCall = $"(tool = '{StopScopes.Models}' OR tool LIKE '{StopScopes.Models}@%')";

    public long Records { get; init; }
    public long Answers { get; init; }
    public long InputTokens { get; init; }
    public long OutputTokens { get; init; }

    /// <summary>Sleeps and waits for messages.</summary>
    public long Sleeps { get; init; }

    /// <summary>The numbers of answers with each of the <see cref="AnswerNotes"/>.</summary>
    public (long Truncated, long Empty, long Diverged) Noted { get; init; }

    /// <summary>One of the differences with which a replay went on; null if there was none.</summary>
    public string? Divergence { get; init; }

    /// <summary>Excludes the records that only a replay reads, so that they do not count toward the limits of a page.</summary>
    public const string IsNotHistory = $"(kind <> 'decision' OR coalesce(tool, '') <> '{JournalKind.HistoryTool}')";

    /// <summary>A record's result. That of an intent is a part of the history.</summary>
    public const string ResultWithoutHistory = $"CASE WHEN kind <> '{JournalKind.Intent}' THEN result END";

    public static async Task<ILookup<Guid, StepActivity>> ReadAsync(IQueries link, Guid[] runs, CancellationToken cancellationToken)
    {
        const string Answer = "model IS NOT NULL";
        static string Sum(string condition, string value = "1") =>
            $"CAST(coalesce(sum(CASE WHEN {condition} THEN {value} END), 0) AS bigint)";
        static string Noted(string note) => Sum($"{Answer} AND detail LIKE '%{note}%'");
        var sql = link.Dialect;
        var steps = await link.QueryAsync(
            new Statement(
                $"""
                SELECT run_id, step_id, {Sum(Answer)}, {Sum(Answer, "input_tokens")}, {Sum(Answer, "output_tokens")},
                  {Sum($"kind = 'decision' AND (tool = 'sleep' OR tool LIKE '{MessageTake.WaitPrefix}%')")},
                  {Noted(AnswerNotes.Truncated)}, {Noted(AnswerNotes.Empty)}, {Noted(AnswerNotes.Diverged)}, {Sum(IsNotHistory)},
                  min(CASE WHEN kind = 'decision' AND tool = '{JournalKind.DivergenceTool}' THEN detail END)
                FROM {sql.Table("coord_v1_journal")} WHERE {sql.AnyOf("run_id", "@runs")} AND NOT compensating
                GROUP BY run_id, step_id ORDER BY min(seq)
                """,
                ("runs", runs, ColumnKind.Uuid)
            ),
            row => new StepActivity(sql.ReadGuid(row, 0), row.GetString(1))
            {
                Answers = row.GetInt64(2),
                InputTokens = row.GetInt64(3),
                OutputTokens = row.GetInt64(4),
                Sleeps = row.GetInt64(5),
                Noted = (row.GetInt64(6), row.GetInt64(7), row.GetInt64(8)),
                Records = row.GetInt64(9),
                Divergence = row.Text(10),
            },
            cancellationToken
        );
        return steps.ToLookup(step => step.RunId);
    }
}
