using Coordination.Contracts.V1;

namespace Coordination.TestHost;

/// <summary>What an idle engine will do next, and the rules for skipping to it.</summary>
internal sealed record IdleState(IReadOnlyList<PendingWork> Work, IReadOnlyList<WaitingStep> Steps)
{
    /// <summary>A question's timer and its end are rounded separately.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<(Guid?, string?), WaitingStep> byId = Steps.ToDictionary(step => ((Guid?)step.RunId, (string?)step.StepId));

    /// <summary>The earliest time at which something changes. Polls are left out; each fires once after a skip.</summary>
    public DateTimeOffset? Next => Work.Where(work => !IsPoll(work)).Min(work => (DateTimeOffset?)work.DueAt);

    /// <summary>Whether a submission waits for its agent to announce itself. The host rejects it a few seconds later.</summary>
    public bool DefersSubmission =>
        Work.Any(work => work.Kind == WorkKind.Message && work.Name.StartsWith("run.submit.", StringComparison.Ordinal));

    /// <summary>Returns this state with the <see cref="SafetyWakeUps"/> postponed.</summary>
    public IdleState WithoutSafetyWakeUps(DateTimeOffset now) =>
        this with
        {
            Work = [.. Work.Select(work => SafetyWakeUps.Postpone(work, StepOf(work), now))],
        };

    /// <summary>Whether time alone takes a tree of runs further before its deadline.</summary>
    public bool CanContinue(IReadOnlyCollection<Guid> tree, DateTimeOffset deadline, IReadOnlyList<OpenQuestion> questions)
    {
        var steps = StepsOf(tree);
        if (Obstacles(tree).Any())
        {
            return false;
        }

        // Another run may release the lock or the place, send the message, or be an earlier turn, for which a step waits as for a start time without an end.
        var needsOthers = steps.Exists(step =>
            step
                is { Reason: WaitReason.Lock or WaitReason.ConcurrencyLimit or WaitReason.Message }
                    or { Reason: WaitReason.StartTime, HasEnd: false }
        );
        return Work.Any(work => work.DueAt < deadline && IsProgress(work, questions) && (needsOthers || Concerns(work, tree, steps)));
    }

    /// <summary>Says what a tree of runs waits for, in one line for each cause.</summary>
    public IEnumerable<string> Describe(IReadOnlyCollection<Guid> tree) =>
        StepsOf(tree).Select(step => $"{step}").Concat(Obstacles(tree).Select(work => $"Nothing takes {work}. {work.Obstacle}"));

    private List<WaitingStep> StepsOf(IReadOnlyCollection<Guid> tree) => [.. Steps.Where(step => tree.Contains(step.RunId))];

    private IEnumerable<PendingWork> Obstacles(IReadOnlyCollection<Guid> tree)
    {
        var steps = StepsOf(tree);
        return Work.Where(work => work.Obstacle is not null && Concerns(work, tree, steps));
    }

    private static bool Concerns(PendingWork work, IReadOnlyCollection<Guid> tree, List<WaitingStep> steps) =>
        work.RunId is { } id && (tree.Contains(id) || steps.Exists(step => step.BallotId == id));

    private WaitingStep? StepOf(PendingWork work) => byId.GetValueOrDefault((work.RunId, work.StepId));

    /// <summary>Whether it only checks for a lost message or wake-up, or for a worker of another version.</summary>
    private bool IsPoll(PendingWork work) =>
        (work, StepOf(work))
            is
                ({ Timer: "look" or "timeout" or "called" }, _)
                or
                ({ Timer: "question" }, { Status: "ballot-wait" })
                or
                ({ Kind: WorkKind.Claim, Obstacle: not null }, _)
                or
                ({ Kind: WorkKind.Claim }, { Reason: WaitReason.ChildRuns, HasEnd: false });

    /// <summary>False for what only gives up a wait, or finds that a person still has to act.</summary>
    private bool IsProgress(PendingWork work, IReadOnlyList<OpenQuestion> questions) =>
        !IsPoll(work)
        && (work, StepOf(work)) switch
        {
            ({ Timer: "deadline" or "window" or "hold" }, _) => false,
            ({ Timer: "question" }, { } step) => !step.IsHeld
                && (HasDefault(step, questions) || work.DueAt < step.QuestionEndsAt - Rounding),
            ({ Kind: WorkKind.Claim }, { Reason: WaitReason.Budget or WaitReason.Paused, HasEnd: false }) => false,
            _ => true,
        };

    private static bool HasDefault(WaitingStep step, IReadOnlyList<OpenQuestion> questions) =>
        questions.Any(open => open.RunId == step.RunId && open.StepId == step.StepId && open.DefaultAnswer is not null);
}
