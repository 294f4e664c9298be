using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Host.Budgets;
using Coordination.Monitor;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>A run as the command line shows it.</summary>
internal sealed record RunRow
{
    public required Guid RunId { get; init; }
    public required string Name { get; init; }
    public required string Status { get; init; }
    public string? Reason { get; init; }
    public required string Requester { get; init; }

    /// <summary>Whose work it is.</summary>
    public required string Tenant { get; init; }
    public string? Priority { get; init; }
    public string? FairnessKey { get; init; }
    public string? BusinessScope { get; init; }

    /// <summary>What its caller gave to tell it from other runs.</summary>
    public string? Title { get; init; }
    public required DateTimeOffset AcceptedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }
    public DateTimeOffset? ErasedAt { get; init; }
    public DateTimeOffset? DeadlineAt { get; init; }
    public string? FailedStep { get; init; }
    public JsonElement? Compensated { get; init; }

    /// <summary>Steps that should have been undone and are not.</summary>
    public JsonElement? NotCompensated { get; init; }
    public JsonElement? Outputs { get; init; }

    /// <summary>Set when the submission of <see cref="RunId"/> became part of this other run.</summary>
    public Guid? JoinedRunId { get; init; }

    /// <summary>What its first step under way waits for, or who has it.</summary>
    public string? WaitsFor { get; init; }

    /// <summary>The stop because of which it stands still; null when it does not.</summary>
    public FleetStop? HeldBy { get; init; }

    /// <summary>Signs of trouble that caused no failure; null if there are none.</summary>
    public IReadOnlyList<RunMark>? Marks { get; init; }
}

/// <summary>A step of a run.</summary>
internal sealed record StepRow
{
    public required string StepId { get; init; }
    public required string AgentType { get; init; }
    public required string Status { get; init; }

    /// <summary>The attempt under way or done last; 0 before the first.</summary>
    public required int Attempt { get; init; }
    public string? Reason { get; init; }
    public string? Detail { get; init; }
    public string? WaitingOn { get; init; }

    /// <summary>Why it waits, as <c>coord_v1_waits</c> names it; null while it is running.</summary>
    public string? WaitReason { get; init; }

    /// <summary>When that wait ends by itself.</summary>
    public DateTimeOffset? WaitEndsAt { get; init; }

    /// <summary>The question it waits for: what <c>runs answer</c> names.</summary>
    public string? QuestionId { get; init; }

    /// <summary>The whole text of that question.</summary>
    public string? Question { get; init; }

    /// <summary>The data that the person decides on.</summary>
    public JsonElement? QuestionSubject { get; init; }
    public string? Assignee { get; init; }

    /// <summary>The answer that applies at <see cref="QuestionEndsAt"/>.</summary>
    public JsonElement? DefaultAnswer { get; init; }
    public DateTimeOffset? QuestionEndsAt { get; init; }
    public int? Percent { get; init; }
    public string? Note { get; init; }
    public required bool InDoubt { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>How long its attempts were on their way to a worker and back.</summary>
    public long? WaitedMs { get; init; }

    /// <summary>How long workers had them.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>When a worker began with the attempt under way; null: none has it.</summary>
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>The worker that has it renews its claim no more: another one goes on.</summary>
    public bool? WorkerIsGone { get; init; }
}

/// <summary>What a person is asked.</summary>
internal sealed record QuestionRow(Guid RunId, string StepId, string QuestionId)
{
    /// <summary>The command that answers, with capitals where the answer goes.</summary>
    public string Command =>
        QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal)
            ? PrintedCommand.Of("effects resolve", RunId, QuestionId.Split(':')[1], "VERDICT").ToString()
            : PrintedCommand.Of("runs answer", RunId, StepId, QuestionId, "JSON").ToString();
}

/// <summary>One entry of a run's history.</summary>
internal sealed record HistoryRow(long Id, DateTimeOffset At, string Event, string? StepId, int? Attempt, JsonElement? Detail);

/// <summary>A run with its steps.</summary>
internal sealed record RunDetails(RunRow Run, IReadOnlyList<StepRow> Steps, IReadOnlyList<HistoryRow>? History)
{
    /// <summary>The inputs, conversations and outputs of steps; null unless they were requested.</summary>
    public IReadOnlyList<StepTranscript>? Transcript { get; init; }

    /// <summary>The value of <c>--after</c> for the transcript's next page; null on its last.</summary>
    public string? TranscriptNext { get; init; }

    /// <summary>The messages that were sent to it; null if there are none.</summary>
    public MessageList? Messages { get; init; }

    /// <summary>Its ballots that wait for a person.</summary>
    public IReadOnlyList<Guid> BallotsForPeople { get; init; } = [];

    /// <summary>The step that asked for the run.</summary>
    public ParentView? Parent { get; init; }

    /// <summary>The runs that its steps have asked for.</summary>
    public ChildrenView? Children { get; init; }

    /// <summary>The clean-ups of its steps; null if there are none.</summary>
    public IReadOnlyList<CleanUpRow>? CleanUps { get; init; }

    /// <summary>The steps whose agents declare undos, so that each of their undone effects is known.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public IReadOnlyList<string> UndoingSteps { get; init; } = [];

    /// <summary>The effects that may still apply although the run has failed, expired or was cancelled; null for other runs.</summary>
    public IReadOnlyList<EffectInfo>? UncompensatedEffects { get; init; }

    /// <summary>The shared records that such a run has left changed, and its child runs that still run; null if there are none.</summary>
    public IReadOnlyList<string>? OtherStandingActs { get; init; }

    /// <summary>The calls of clean-ups and unfinished compensations, which may have reversed some of those effects; null if there are none.</summary>
    public IReadOnlyList<EffectInfo>? ReversalEffects { get; init; }

    /// <summary>The steps that an operator has reversed by hand; null if there are none.</summary>
    public IReadOnlyList<ManualReversal>? ManualReversals { get; init; }

    /// <summary>Who had the run undone after its end, and why.</summary>
    public RunCancel? Undo { get; init; }

    /// <summary>The run that it repeats, and the runs that repeat it.</summary>
    public RerunLinks? Rerun { get; init; }

    /// <summary>Its labels, as <c>key=value</c>.</summary>
    public IReadOnlyList<string>? Labels { get; init; }

    public RunCost? Cost { get; init; }

    /// <summary>The budgets that hold the run, or a run that it has caused.</summary>
    public IReadOnlyList<HoldingBudget>? BudgetHolds { get; init; }

    /// <summary>The locks that it waits for, and what blocks them.</summary>
    public IReadOnlyList<LockWait>? LockWaits { get; init; }

    /// <summary>The queue of a concurrency limit in which it waits.</summary>
    public QueueView? Queue { get; init; }
}

/// <summary>Where a run may stand.</summary>
internal static class RunStatus
{
    /// <summary>Under way, and a person is asked something.</summary>
    public const string Waiting = "waiting";

    public static IReadOnlyList<string> Terminal { get; } = ["completed", "partial", "failed", "cancelled", "expired", "rejected"];

    public static bool IsTerminal(string status) => Terminal.Contains(status, StringComparer.Ordinal);

    /// <summary>A run that ended without doing all it should makes the command that waited for it fail.</summary>
    public static int ExitCodeOf(string status) => status is "completed" ? CommandLine.ExitCode.Ok : CommandLine.ExitCode.Failed;
}
