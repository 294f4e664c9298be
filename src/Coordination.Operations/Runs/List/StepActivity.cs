using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Sums over the journal of one step, without its compensation.</summary>
internal sealed record StepActivity(Guid RunId, string StepId)
{
    /// <summary>The SQL condition for a record of a model call.</summary>
    public static readonly Sql IsModelCall = Sql.Raw($"(tool = '{StopScopes.Models}' OR tool LIKE '{StopScopes.Models}@%')");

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

    /// <summary>One of the problems that strict checks would have refused; null if there was none.</summary>
    public string? Warning { get; init; }

    /// <summary>One of the calls that no trusted fact has permitted; null if there was none.</summary>
    public string? StoppedCall { get; init; }

    /// <summary>Excludes the records that only a replay reads, and shown values, so that they do not count toward the limits of a page.</summary>
    public static readonly Sql IsNotHistory = Sql.Raw(
        $"(kind <> 'decision' OR (coalesce(tool, '') <> '{JournalKind.HistoryTool}' AND coalesce(tool, '') NOT LIKE '{ShownState.Prefix}%'))"
    );

    /// <summary>A record's result. That of an intent is a part of the history.</summary>
    public static readonly Sql ResultWithoutHistory = Sql.Raw($"CASE WHEN kind <> '{JournalKind.Intent}' THEN result END");

    private static readonly Sql IsAnswer = $"model IS NOT NULL";

    private static readonly Sql Totals = Sql.Join(
        ", ",
        [
            Sum("answers", IsAnswer),
            Sum("input_tokens", IsAnswer, "input_tokens"),
            Sum("output_tokens", IsAnswer, "output_tokens"),
            Sum("sleeps", Sql.Raw($"kind = 'decision' AND (tool = 'sleep' OR tool LIKE '{MessageTake.WaitPrefix}%')")),
            Sum("truncated_answers", HasNote(AnswerNotes.Truncated)),
            Sum("empty_answers", HasNote(AnswerNotes.Empty)),
            Sum("diverged_answers", HasNote(AnswerNotes.Diverged)),
            Sum("records", IsNotHistory),
            Sql.Raw($"min(CASE WHEN kind = 'decision' AND tool = '{JournalKind.DivergenceTool}' THEN detail END) AS divergence"),
            Sql.Raw($"min(CASE WHEN kind = 'decision' AND tool = '{JournalKind.WarningTool}' THEN detail END) AS warning"),
            Sql.Raw($"min(CASE WHEN kind = 'decision' AND tool = '{JournalKind.StoppedCallTool}' THEN detail END) AS stopped_call"),
        ]
    );

    public static async Task<ILookup<Guid, StepActivity>> ReadAsync(IQueries link, Guid[] runs, CancellationToken cancellationToken)
    {
        var steps = await link.QueryAsync(
            $"""
            SELECT run_id, step_id, {Totals} FROM coordination.coord_v1_journal WHERE run_id {runs:in} AND NOT compensating
            GROUP BY run_id, step_id ORDER BY min(seq)
            """,
            row => new StepActivity(row.Id("run_id"), row.Text("step_id"))
            {
                Answers = row.Long("answers"),
                InputTokens = row.Long("input_tokens"),
                OutputTokens = row.Long("output_tokens"),
                Sleeps = row.Long("sleeps"),
                Noted = (row.Long("truncated_answers"), row.Long("empty_answers"), row.Long("diverged_answers")),
                Records = row.Long("records"),
                Divergence = row.TextOrNull("divergence"),
                Warning = row.TextOrNull("warning"),
                StoppedCall = row.TextOrNull("stopped_call"),
            },
            cancellationToken
        );
        return steps.ToLookup(step => step.RunId);
    }

    private static Sql Sum(string name, Sql condition, string value = "1")
    {
        var (alias, term) = (Sql.Raw(name), Sql.Raw(value));
        return $"CAST(coalesce(sum(CASE WHEN {condition} THEN {term} END), 0) AS bigint) AS {alias}";
    }

    private static Sql HasNote(string note) => Sql.Join(" AND ", [IsAnswer, Sql.Raw($"detail LIKE '%{note}%'")]);
}
