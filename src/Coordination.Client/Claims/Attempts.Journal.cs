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
                UNION ALL SELECT 'undoes', '' FROM {{journal}} WHERE {{OfStep}} AND kind = '{{JournalKind.Decision}}' AND tool = '{{JournalKind.UndoesTool}}'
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
        var cleanUp = rows.FirstOrDefault(row => row.Fact == "clean-up").Key;
        var children = cleanUp is null ? default : await ChildRunsAsync(work, runId, step.StepId, cancellationToken);
        return new StepEffects
        {
            CleanedUpBy = mayHaveActed || children.HaveActed || children.AreRunning ? cleanUp : null,
            Undoes = rows.Any(row => row.Fact == "undoes"),
            HasNotActed = !mayHaveActed && !children.HaveActed,
            HasRunningChild = children.AreRunning,
            Unknown = [.. rows.Where(row => row.Fact is "open" or "unknown" or "accepted" or "indoubt").Select(row => row.Key)],
            HasSucceeded = rows.Any(row => row.Fact == "succeeded"),
            HasJournal = rows.Any(row => row.Fact == "journal"),
            EndedWithoutWorker = rows.Any(row => row.Fact == "unowned"),
        };
    }

    /// <summary>
    /// Reads the awaited child runs of a step, and their descendants. A completed step has acted if it has written a shared record, and counts as having
    /// acted if its agent keeps no journal.
    /// </summary>
    private async ValueTask<(bool AreRunning, bool HaveActed)> ChildRunsAsync(
        IUnitOfWork work,
        Guid runId,
        string stepId,
        CancellationToken cancellationToken
    )
    {
        var facts = await work.QueryAsync(
            $"""
            WITH RECURSIVE tree (run_id, ended_at) AS (
                SELECT r.run_id, r.ended_at FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
                WHERE c.parent_run_id = {runId} AND r.parent_step_id = {stepId} AND r.parent_call IS NOT NULL
                UNION ALL
                SELECT r.run_id, r.ended_at FROM tree t JOIN coordination.run_child c ON c.parent_run_id = t.run_id
                JOIN coordination.run r ON r.run_id = c.run_id AND r.parent_call IS NOT NULL)
            SELECT 'running' AS fact, '' AS agent_type FROM tree WHERE ended_at IS NULL
            UNION SELECT 'acted', '' FROM tree t JOIN coordination.effect e ON e.run_id = t.run_id
                WHERE e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone')
            UNION SELECT 'acted', '' FROM tree t JOIN coordination.run_history h ON h.run_id = t.run_id WHERE h.type = 'record-written'
            UNION SELECT 'completed', s.agent_type FROM tree t JOIN coordination.coord_v1_steps s ON s.run_id = t.run_id
                WHERE s.completed_as IS NOT NULL AND s.attempt > 0
            """,
            row => (Fact: row.Text("fact"), AgentType: row.Text("agent_type")),
            cancellationToken
        );
        var haveActed = facts.Any(row => row.Fact == "acted");
        foreach (var (_, agentType) in facts.Where(row => row.Fact == "completed"))
        {
            haveActed = haveActed || !await AreClaimedAsync(work, agentType, cancellationToken);
        }

        return (facts.Any(row => row.Fact == "running"), haveActed);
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

    /// <summary>The contract of the agent that cleans up; null if the step has no clean-up, or neither it nor a child run can have an effect.</summary>
    public string? CleanedUpBy { get; init; }

    /// <summary>Whether the clean-up is the undoing of the step's effects.</summary>
    public bool Undoes { get; init; }

    /// <summary>Whether neither the step nor one of its child runs has an effect so far. Child runs are read only for a step with a clean-up.</summary>
    public bool HasNotActed { get; init; }

    public bool HasRunningChild { get; init; }

    /// <summary>Whether the journal has any record of the step.</summary>
    public bool HasJournal { get; init; }

    /// <summary>Whether the latest attempt's claim was closed while no worker held a lease on it.</summary>
    public bool EndedWithoutWorker { get; init; }
}
