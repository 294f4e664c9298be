using System.Data.Common;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Something that a run or one of its descendants waits for.</summary>
/// <param name="Reason">A reason of <c>coord_v1_waits</c>, or one of the constants of this type.</param>
/// <param name="Text">Completes "waits for". It never quotes a question.</param>
/// <param name="Actor">Who must act before the run goes on.</param>
/// <param name="EndsAt">When the wait ends by itself or times out; null if that is unknown.</param>
internal sealed record TreeWait(string Reason, string Text, WaitActor Actor, DateTimeOffset? EndsAt)
{
    public const string HumanInput = "human-input";
    public const string Ballot = "ballot";
    public const string Queued = "queued";
    public const string NoWorker = "no-worker";
    public const string EffectInDoubt = "effect-in-doubt";
    public const string HeldReplay = "held-replay";
    public const string MoreRuns = "more-runs";

    /// <summary>Begins the id of the question with which strict replay holds a step.</summary>
    public const string NondeterminismPrefix = "nondeterminism:";

    /// <summary>Begins the id of the question about a step that has taken another path than before.</summary>
    public const string DivergedPrefix = "diverged:";

    /// <summary>Begins the id of the question about a call that matches no trusted fact. The caller may be the attacker, so it is for an operator.</summary>
    public const string UnmatchedCallPrefix = "unmatched-call:";

    /// <summary>Begins the id of the question whether an irreversible effect is called again after a refusal.</summary>
    public const string RefusedCallPrefix = "refused-call:";

    /// <summary>Begins the id of the question what an effect has returned that a person has resolved without a usable result.</summary>
    public const string EffectResultPrefix = "effect-result:";

    /// <summary>Begins the id of the question whether a step without a budget may go on.</summary>
    public const string MoreWorkPrefix = "more-work:";

    /// <summary>Tells the library's own questions from those of an agent.</summary>
    public static TreeWait ForAnswer(string questionId, DateTimeOffset? endsAt) =>
        questionId[..(questionId.IndexOf(':', StringComparison.Ordinal) + 1)] switch
        {
            InputRequired.EffectQuestion => new(EffectInDoubt, "an operator to resolve an effect in doubt", WaitActor.Operator, endsAt),
            NondeterminismPrefix or DivergedPrefix => new(
                HeldReplay,
                "an operator, because its code no longer matches its journal",
                WaitActor.Operator,
                endsAt
            ),
            UnmatchedCallPrefix => new(
                HumanInput,
                "an operator to decide on a call that matches no trusted fact",
                WaitActor.Operator,
                endsAt
            ),
            RefusedCallPrefix => new(HumanInput, "an operator to allow another call after a refusal", WaitActor.Operator, endsAt),
            EffectResultPrefix => new(HumanInput, "an operator to give the result of an effect", WaitActor.Operator, endsAt),
            MoreWorkPrefix => new(HumanInput, "an operator to let a long step go on", WaitActor.Operator, endsAt),
            _ when questionId == InputRequired.MoreRunsQuestion => new(
                MoreRuns,
                "an operator to allow more child runs",
                WaitActor.Operator,
                endsAt
            ),
            _ => new(HumanInput, "a person's answer", WaitActor.Person, endsAt),
        };
}

/// <summary>Who ends a wait. A later member needs attention sooner.</summary>
internal enum WaitActor
{
    Nobody,
    Person,
    Operator,
}

/// <summary>Reads why a run does not go on.</summary>
internal sealed class TreeWaits(IUnitOfWorkFactory units)
{
    private const int MaxWaits = 20;

    private readonly RunTreeQueries trees = new(units);

    /// <summary>Returns the distinct waits of a run and its descendants, those for people first. A team's login cannot read them.</summary>
    public async Task<IReadOnlyList<TreeWait>> OfAsync(Guid runId, CancellationToken cancellationToken)
    {
        var tree = await trees.WithDescendantsAsync(runId, cancellationToken);
        var steps = await units.QueryAsync(
            $"SELECT run_id, step_id, agent_type, reason, waits_for, ends_at FROM coordination.coord_v1_waits WHERE run_id {tree:in}",
            row => new WaitingStep(
                (row.Id("run_id"), row.Text("step_id")),
                row.Text("agent_type"),
                new TreeWait(
                    row.Text("reason"),
                    Text.Bounded(row.TextOrNull("waits_for") ?? row.Text("reason"), 500),
                    row.Text("reason") is WaitReason.Budget or WaitReason.Paused or WaitReason.NoCompatibleWorker
                        ? WaitActor.Operator
                        : WaitActor.Nobody,
                    row.TimeOrNull("ends_at")
                )
            ),
            cancellationToken
        );
        var byReason = steps.ToLookup(step => step.Wait.Reason, StringComparer.Ordinal);
        List<TreeWait> waits =
        [
            .. await AnswersAsync([.. byReason[TreeWait.HumanInput]], cancellationToken),
            .. await BallotsAsync([.. byReason[TreeWait.Ballot]], cancellationToken),
            .. await WorkersAsync([.. byReason[TreeWait.Queued]], cancellationToken),
            .. steps
                .Select(step => step.Wait)
                .Where(wait => wait.Reason is not (TreeWait.HumanInput or TreeWait.Ballot or TreeWait.Queued)),
        ];
        return
        [
            .. waits
                .OrderByDescending(wait => wait.Actor)
                .ThenBy(wait => wait.Reason == WaitReason.ChildRuns)
                .DistinctBy(wait => (wait.Reason, wait.Text))
                .Take(MaxWaits),
        ];
    }

    /// <summary>Returns a sentence for the message of a timeout, after a space. It is empty if no step waits.</summary>
    public async Task<string> SentenceAsync(Guid runId, CancellationToken cancellationToken)
    {
        try
        {
            if (units.Dialect.TeamLogin is null)
            {
                return await OfAsync(runId, cancellationToken) is [var wait, ..] ? $" It waits for {wait.Text.TrimEnd('.')}." : "";
            }
        }
        catch (Exception error) when (error is DbException || Outage.Is(error))
        {
            // The caller must get its timeout, even without the reason.
        }

        return $" An operator sees what it waits for with `{PrintedCommand.Of("runs show", runId)}`.";
    }

    private async Task<IEnumerable<TreeWait>> AnswersAsync(WaitingStep[] steps, CancellationToken cancellationToken)
    {
        if (steps.Length == 0)
        {
            return [];
        }

        Guid[] runs = [.. steps.Select(step => step.Key.RunId).Distinct()];
        var questions = await units.QueryAsync(
            $"SELECT run_id, step_id, question_id FROM coordination.coord_v1_steps WHERE run_id {runs:in} AND question_id IS NOT NULL",
            row => (Key: (row.Id("run_id"), row.Text("step_id")), Id: row.Text("question_id")),
            cancellationToken
        );
        return steps.Join(questions, step => step.Key, asked => asked.Key, (step, asked) => TreeWait.ForAnswer(asked.Id, step.Wait.EndsAt));
    }

    private async Task<IEnumerable<TreeWait>> BallotsAsync(WaitingStep[] steps, CancellationToken cancellationToken)
    {
        if (steps.Length == 0)
        {
            return [];
        }

        Guid[] runs = [.. steps.Select(step => step.Key.RunId).Distinct()];
        var forPeople = await units.QueryAsync(
            $"SELECT ballot_id FROM coordination.coord_v1_open_ballots WHERE status = 'people' AND run_id {runs:in}",
            row => $"ballot {row.Id("ballot_id")}",
            cancellationToken
        );
        return steps.Select(step =>
            forPeople.Contains(step.Wait.Text, StringComparer.Ordinal)
                ? step.Wait with
                {
                    Text = $"a person's answer to {step.Wait.Text}",
                    Actor = WaitActor.Person,
                }
                : step.Wait
        );
    }

    private async Task<IEnumerable<TreeWait>> WorkersAsync(WaitingStep[] steps, CancellationToken cancellationToken)
    {
        if (steps.Length == 0)
        {
            return [];
        }

        string[] types = [.. steps.Select(step => step.AgentType).Distinct(StringComparer.Ordinal)];
        var workers = await units.QueryAsync(
            $"""
            SELECT agent_type, last_seen_at, interval_ms, {Sql.Now} AS read_at FROM coordination.coord_v1_agents WHERE agent_type {types:in}
            """,
            row =>
                (
                    Type: row.Text("agent_type"),
                    IsAlive: Heartbeats.IsAlive(row.Time("read_at") - row.Time("last_seen_at"), row.LongOrNull("interval_ms"))
                ),
            cancellationToken
        );
        return steps.Select(step =>
            workers.Contains((step.AgentType, true))
                ? step.Wait
                : new TreeWait(TreeWait.NoWorker, $"a worker of agent {step.AgentType}, because none is running", WaitActor.Operator, null)
        );
    }

    private sealed record WaitingStep((Guid RunId, string StepId) Key, string AgentType, TreeWait Wait);
}
