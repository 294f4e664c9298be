using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Sums over the journal of one step, without its compensation.</summary>
internal sealed record StepActivity(Guid RunId, string StepId)
{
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

    private static readonly Sql IsAnswer = $"model IS NOT NULL";

    private static readonly Sql Totals = Sql.Join(
        ", ",
        [
            Sum("answers", IsAnswer),
            Sum("input_tokens", IsAnswer, "input_tokens"),
            Sum("output_tokens", IsAnswer, "output_tokens"),
            Sum("sleeps", JournalKind.InSql.IsWait),
            Sum("truncated_answers", HasNote(JournalKind.TruncatedAnswer)),
            Sum("empty_answers", HasNote(JournalKind.EmptyAnswer)),
            Sum("diverged_answers", HasNote(JournalKind.SkippedAnswer)),
            Sum("records", JournalKind.InSql.IsNotHistory),
            AnyDetail("divergence", JournalKind.DivergenceTool),
            AnyDetail("warning", JournalKind.WarningTool),
            AnyDetail("stopped_call", JournalKind.StoppedCallTool),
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

    private static Sql AnyDetail(string name, string tool) =>
        $"min(CASE WHEN {JournalKind.InSql.IsDecision(tool)} THEN detail END) AS {Sql.Raw(name)}";

    private static Sql HasNote(string note) => Sql.Join(" AND ", [IsAnswer, JournalKind.InSql.Notes(note)]);
}
