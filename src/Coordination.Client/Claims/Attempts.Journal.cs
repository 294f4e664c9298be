using Coordination.Persistence;

namespace Coordination.Client;

// What a step has done, for the decision that ends it. The host reads this itself, because the step may have no worker.
internal sealed partial class Attempts
{
    /// <summary>
    /// Reads the effects of all attempts of a step, or of its compensation. Withdraw the attempt first: that waits for an intent that is being committed, and refuses
    /// later ones.
    /// </summary>
    public async ValueTask<StepEffects> EffectsAsync(IUnitOfWork work, Guid runId, JournalKey step, CancellationToken cancellationToken)
    {
        const string OfStep = "run_id = @run AND step_id = @step AND compensating = @compensating";
        var (effects, journal) = (sql.Table("effect"), sql.Table("effect_journal"));
        // A worker that closes its own claim clears the envelope.
        var rows = await work.QueryAsync(
            new Statement(
                $$"""
                SELECT DISTINCT status, CASE WHEN status = 'succeeded' THEN '' ELSE effect_key END FROM {{effects}} WHERE {{OfStep}}
                UNION ALL SELECT 'journal', '' WHERE EXISTS (SELECT 1 FROM {{journal}} WHERE {{OfStep}})
                UNION ALL SELECT 'clean-up', COALESCE(detail, '') FROM {{journal}} WHERE run_id = @run AND seq = (
                  SELECT max(seq) FROM {{journal}} WHERE {{OfStep}} AND kind = '{{JournalKind.Decision}}' AND tool = '{{JournalKind.CleanUpTool}}')
                UNION ALL SELECT 'unowned', '' FROM {{table}} WHERE {{OfStep}} AND attempt = @attempt AND state = 'done' AND cancel_requested AND envelope <> '{}'
                """,
                ("run", runId, ColumnKind.Uuid),
                ("step", step.StepId, ColumnKind.Text),
                ("compensating", step.Compensating, ColumnKind.Bool),
                ("attempt", step.Attempt, ColumnKind.Int32)
            ),
            row => (Fact: row.GetString(0), Key: row.GetString(1)),
            cancellationToken
        );
        var mayHaveActed = rows.Any(row => row.Fact is "succeeded" or "open" or "unknown" or "accepted" or "indoubt" or "givenup");
        return new StepEffects
        {
            CleanedUpBy = mayHaveActed ? rows.FirstOrDefault(row => row.Fact == "clean-up").Key : null,
            Unknown = [.. rows.Where(row => row.Fact is "open" or "unknown" or "accepted" or "indoubt").Select(row => row.Key)],
            HasSucceeded = rows.Any(row => row.Fact == "succeeded"),
            HasJournal = rows.Any(row => row.Fact == "journal"),
            EndedWithoutWorker = rows.Any(row => row.Fact == "unowned"),
        };
    }
}

/// <summary>Identifies the journal of a step or of its compensation within a run, and the step's latest attempt.</summary>
internal readonly record struct JournalKey(string StepId, int Attempt, bool Compensating);

/// <summary>What the journal says about a step's side effects. Reads and model calls are not side effects.</summary>
internal sealed record StepEffects
{
    public static StepEffects None { get; } = new();

    /// <summary>The keys of the effects whose outcome is unknown.</summary>
    public IReadOnlyList<string> Unknown { get; init; } = [];

    /// <summary>Whether any effect has succeeded.</summary>
    public bool HasSucceeded { get; init; }

    /// <summary>The contract of the agent that cleans up; null if the step has no clean-up, or certainly no effect.</summary>
    public string? CleanedUpBy { get; init; }

    /// <summary>Whether the journal has any record of the step.</summary>
    public bool HasJournal { get; init; }

    /// <summary>Whether the latest attempt's claim was closed while no worker held a lease on it.</summary>
    public bool EndedWithoutWorker { get; init; }
}
