using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Sagas.Transitions;
using MassTransit;

namespace Coordination.Sagas.Runs;

/// <summary>A run's row. Apart from the saga's bookkeeping it holds a <see cref="RunState"/>, which this class maps to and from columns.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunSaga : SagaStateMachineInstance, IDecidingSaga
{
    private bool needsNewerHost;

    /// <summary>The run's id.</summary>
    public Guid CorrelationId { get; set; }
    public int Version { get; set; }

    /// <summary>A <see cref="RunStatus"/>, the name of the state machine's state.</summary>
    public string Status { get; set; } = "";
    public string Tenant { get; set; } = "";
    public string Requester { get; set; } = "";
    public string? BusinessScope { get; set; }
    public string Name { get; set; } = "";
    public string PlanHash { get; set; } = "";

    /// <summary>The plan as JSON.</summary>
    public string Plan { get; set; } = "";

    /// <summary>The step states as a JSON array, or an object if the run is split and <c>run_step</c> has them. Views read it, so it holds only text that this program wrote or took from short text members.</summary>
    public string Steps { get; set; } = "";

    /// <summary>Content from agents and people: outputs, answers and open questions. It is arbitrary JSON, so it is stored apart from the step states.</summary>
    public string? Content { get; set; }

    public DateTimeOffset AcceptedAt { get; set; }
    public DateTimeOffset DeadlineAt { get; set; }
    public DateTimeOffset? EndedAt { get; set; }
    public string? Reason { get; set; }
    public string? FailedStep { get; set; }

    /// <summary><see cref="RunEnding"/> as JSON.</summary>
    public string? Ending { get; set; }
    public int HistoryCount { get; set; }

    /// <summary>The compensated steps in the order of compensation, as a JSON array.</summary>
    public string Compensated { get; set; } = "[]";

    /// <summary>The steps that still need compensation, as a JSON array; null if there are none or the run has not ended.</summary>
    public string? NotCompensated { get; set; }

    /// <summary>The outputs of the final steps, as a JSON object. The terminal event may carry fewer.</summary>
    public string? Outputs { get; set; }

    /// <summary>The submission's transaction id, which every message of the run carries.</summary>
    public Guid TransactionId { get; set; }

    /// <summary>Hops the submission had left.</summary>
    public int Hops { get; set; }

    /// <summary>W3C trace parent of the submission.</summary>
    public string? TraceParent { get; set; }

    /// <summary>The parent run; null if no step submitted this run.</summary>
    public Guid? ParentRunId { get; set; }
    public string? ParentStepId { get; set; }

    /// <summary>The name that the parent step gave this run. It is set only if the step awaits the run.</summary>
    public string? ParentCall { get; set; }

    /// <summary>The run at the top of the tree; null for that run, and for a child run that an older host accepted.</summary>
    public Guid? TreeRootId { get; set; }

    /// <summary>The time up to which pauses are accounted for; null if the run was never paused.</summary>
    public DateTimeOffset? StoodUntil { get; set; }

    /// <summary>The logins of the teams that submitted this run or an ancestor, each between two newlines; null if there are none.</summary>
    public string? WatchedBy { get; set; }

    /// <summary>The ids of the run's own and inherited budgets, separated by spaces; null if there are none.</summary>
    public string? Budgets { get; set; }

    /// <summary>The run's own or inherited priority; null means normal.</summary>
    public string? Priority { get; set; }

    /// <summary>The run's own or inherited fairness key.</summary>
    public string? FairnessKey { get; set; }

    /// <summary>The run's own or inherited <see cref="RunRequest"/> and title as JSON.</summary>
    public string? Request { get; set; }

    /// <summary>The run's lock state as JSON; null unless the plan has locks or the run is below a holder.</summary>
    public string? Locks { get; set; }

    /// <summary>
    /// Equals <see cref="Version"/> in a run with locks, reused steps, a start time or a place in a queue. A constraint requires that, so an older host, which would ignore the locks or compensate the
    /// reused steps, cannot change such a run.
    /// </summary>
    public int? LockVersion
    {
        get => Locks is not null || needsNewerHost ? Version : null;
        set => needsNewerHost = value is not null;
    }

    /// <summary>The submission was refused or joined another run: there is nothing to store.</summary>
    internal bool IsNothing { get; set; }

    /// <summary>The plan and steps that the row had when it was taken from <see cref="RecentRuns"/>.</summary>
    internal (RunPlan Plan, ImmutableArray<StepState> Steps)? Parsed { get; set; }

    StatusDecision? IDecidingSaga.Decision { get; set; }

    /// <summary>Returns the state of a run that is not split, or that was read from <c>whole_run</c>.</summary>
    internal RunState Load(RecentPlans? plans = null) =>
        Load(plans?.Of(CorrelationId, Plan) ?? RecentPlans.Read(Plan), ReadSteps(Steps, Content));

    internal static ImmutableArray<StepState> ReadSteps(string steps, string? content)
    {
        var contents = content is null ? [] : JsonSerializer.Deserialize(content, RunJson.Default.DictionaryStringStepContent)!;
        var states = JsonSerializer.Deserialize(steps, RunJson.Default.ImmutableArrayStepState);
        return [.. states.Select(s => contents.TryGetValue(s.Id, out var own) ? own.Into(s) : s)];
    }

    internal RunState Load(RunPlan plan, ImmutableArray<StepState> steps) =>
        new()
        {
            RunId = CorrelationId,
            Plan = plan,
            PlanHash = PlanHash,
            Requester = Requester,
            Status = Enum.Parse<RunStatus>(Status),
            Steps = steps,
            StartedAt = AcceptedAt,
            DeadlineAt = DeadlineAt,
            StoodUntil = StoodUntil,
            EndedAt = EndedAt,
            Reason = Reason,
            FailedStep = FailedStep,
            Ending = Ending is null ? null : JsonSerializer.Deserialize(Ending, RunJson.Default.RunEnding),
            HistoryCount = HistoryCount,
            Locks = Locks is null ? null : JsonSerializer.Deserialize(Locks, RunJson.Default.RunLocks),
        };

    /// <summary>Stores the whole run in this row, except the status.</summary>
    internal void Store(RunState state)
    {
        StoreWithoutSteps(state, isRefusal: false);
        StoreSteps(state.Steps);
    }

    internal void StoreSteps(ImmutableArray<StepState> steps)
    {
        var contents = steps.Where(StepContent.Has).ToDictionary(s => s.Id, StepContent.Of, StringComparer.Ordinal);
        Steps = JsonSerializer.Serialize(steps, RunJson.Default.ImmutableArrayStepState);
        Content = contents.Count == 0 ? null : JsonSerializer.Serialize(contents, RunJson.Default.DictionaryStringStepContent);
    }

    /// <summary>Stores everything but the steps and the status, which it leaves to <see cref="StepRows"/> and the state machine.</summary>
    internal void StoreWithoutSteps(RunState state, bool isRefusal)
    {
        if (Steps.Length == 0)
        {
            Name = state.Plan.Name;
            PlanHash = state.PlanHash;
            Plan = JsonSerializer.Serialize(state.Plan, RunJson.Default.RunPlan);
            Requester = state.Requester;
            AcceptedAt = state.StartedAt;
            needsNewerHost = state.Steps.Any(step =>
                step.ReusedFrom is not null || step.Continuation is not null || step.StartsAt is not null
            );
        }
        needsNewerHost |= state.HasJoinedQueue;
        DeadlineAt = state.DeadlineAt;
        StoodUntil = state.StoodUntil;
        var undone = CompensatedWork.Of(state);
        ((IDecidingSaga)this).Decision = new StatusDecision(state.Status.ToString(), isRefusal);
        EndedAt = state.EndedAt;
        Reason = state.Reason;
        FailedStep = state.FailedStep;
        Ending = state.Ending is null ? null : JsonSerializer.Serialize(state.Ending, RunJson.Default.RunEnding);
        HistoryCount = state.HistoryCount;
        Locks = state.Locks is null ? null : JsonSerializer.Serialize(state.Locks, RunJson.Default.RunLocks);
        Compensated = JsonSerializer.Serialize(undone.Steps, RunJson.Default.IReadOnlyListString);
        NotCompensated =
            state.IsTerminal && undone.Left.Count > 0 ? JsonSerializer.Serialize(undone.Left, RunJson.Default.IReadOnlyListString) : null;
    }
}

/// <summary>A step's output, answers, open question and shared records.</summary>
internal sealed record StepContent
{
    public JsonElement? Output { get; init; }
    public ImmutableSortedDictionary<string, JsonElement>? Answers { get; init; }
    public ImmutableSortedDictionary<string, string>? QuestionTexts { get; init; }
    public InputRequired? Question { get; init; }
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    public static bool Has(StepState step) =>
        step.Output is not null || step.Answers is not null || step.Question is not null || step.Records is not null;

    public static StepContent Of(StepState step) =>
        new()
        {
            Output = step.Output,
            Answers = step.Answers,
            QuestionTexts = step.QuestionTexts,
            Question = step.Question,
            Records = step.Records,
        };

    // An output of null is stored as JSON null, which reads back like a missing member.
    private JsonElement? OutputOf(StepState step) => Output ?? (step.CompletedAs is null ? null : JsonElement.Parse("null"));

    public StepState Into(StepState step) =>
        step with
        {
            Output = OutputOf(step),
            Answers = Answers,
            QuestionTexts = QuestionTexts,
            Question = Question,
            Records = Records,
        };
}
