using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Asks an agent type to carry out one attempt of a step.</summary>
[Contract("step.execute", 1, 5)]
public sealed record ExecuteStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required string AgentType { get; init; }
    public string? Contract { get; init; }
    public required JsonElement Input { get; init; }

    /// <summary>Time this attempt may take, in milliseconds from its claim by a worker, at most 7 days.</summary>
    public required long TimeoutMs { get; init; }

    /// <summary>Answers to questions the step asked in earlier attempts, by question id.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Answers { get; init; }

    /// <summary>The decision that allows the step; absent when it needs none. Since 1.1.</summary>
    public StepDecision? Decision { get; init; }

    /// <summary>How the plan wants the step tried again: the same holds for the calls within it. Absent: the plan says nothing. Since 1.2.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>A budget covers the step's run, so the worker charges each paid call before it makes it. Since 1.3.</summary>
    public bool? Budgeted { get; init; }

    /// <summary>Set if a lock covers the step. It is higher than the token of every earlier holder, so a target can refuse their late calls. Since 1.4.</summary>
    public long? FencingToken { get; init; }

    /// <summary>The step's shared records by name. The result must then have the member <c>records</c>, even if nothing changed. Since 1.4.</summary>
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Priority"/>. Absent: normal. Since 1.4.</summary>
    public string? Priority { get; init; }

    /// <summary>The run's <see cref="SubmitRun.FairnessKey"/>. Since 1.4.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>The run at the top of the tree of child runs. Absent: this run has no parent. Since 1.5.</summary>
    public Guid? RootRunId { get; init; }
}

/// <summary>A shared record as it was when its lock was granted.</summary>
public sealed record RecordValue
{
    /// <summary>Rises by one with every write; 0 if the record has never been written.</summary>
    public required long Version { get; init; }

    /// <summary>Any JSON. Absent: the record has no value.</summary>
    public JsonElement? Value { get; init; }
}

/// <summary>A decision of a ballot, as those name it who act on it.</summary>
public sealed record StepDecision
{
    public required Guid BallotId { get; init; }

    /// <summary>What was decided.</summary>
    public required string Option { get; init; }
}

/// <summary>Reports progress. It never ends an attempt.</summary>
[Contract("step.progress", 1, 2)]
public sealed record StepProgress : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>0 to 100; absent when unknown.</summary>
    public int? Percent { get; init; }

    /// <summary>Up to 500 characters for a person to read.</summary>
    public string? Note { get; init; }

    /// <summary>
    /// Rises with each report of an attempt. The run keeps the report with the highest, even if the attempt's result has overtaken it. Absent: the report
    /// counts in the order of arrival, while the attempt runs. Since 1.1.
    /// </summary>
    public long? Sequence { get; init; }

    /// <summary>The attempt is suspended until its next report or its reply. Absent: it is running. Since 1.2.</summary>
    public StepWait? Wait { get; init; }

    /// <summary>The attempt has resumed, after it was queued for so many milliseconds since the end of its wait. Since 1.2.</summary>
    public long? QueuedMs { get; init; }
}

/// <summary>The attempt succeeded.</summary>
/// <remarks>A reply with events is sent as <c>step.completed.v2</c>, so that a host that would lose them cannot read it.</remarks>
[Contract("step.completed", 1, 4)]
public sealed record StepCompleted : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required JsonElement Output { get; init; }

    /// <summary>What the output lacks, in the agent's words, each up to 500 characters, at most 20; absent when it lacks nothing. Since 1.1.</summary>
    public IReadOnlyList<string>? Missing { get; init; }

    /// <summary>How long the worker had it, in milliseconds from its claim; absent: not said. Since 1.2.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>
    /// Effects that the step has made before and did not ask for when it began again: they stay done. At most 20, for a person to read; absent when there are none. Since 1.2.
    /// </summary>
    public IReadOnlyList<string>? Forgotten { get; init; }

    /// <summary>The new values of the shared records that were changed, by name. Required, even if empty, when the command had records. Since 1.3.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Records { get; init; }

    /// <summary>The contract under which the worker executed the step, up to 100 characters. The step's compensation names it. Since 1.4.</summary>
    public string? Contract { get; init; }

    /// <summary>Up to 20 domain events with 32 KB in all, which the host publishes when it accepts the result. Requires <c>step.completed.v2</c>.</summary>
    public IReadOnlyList<StepEvent>? Events { get; init; }
}

/// <summary>A domain event of a step.</summary>
public sealed record StepEvent
{
    /// <summary>The message type as MassTransit names it, without <c>urn:message:</c>, for example <c>Claims.Contracts:ClaimFinished</c>.</summary>
    public required string Type { get; init; }

    /// <summary>The message, an object.</summary>
    public required JsonElement Message { get; init; }
}

/// <summary>The attempt (or a compensation) failed.</summary>
[Contract("step.failed", 1, 2)]
public sealed record StepFailed : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>One of <see cref="FailureClass"/>: decides whether it is tried again.</summary>
    public required string Class { get; init; }

    /// <summary>One of <see cref="ReasonCode"/>.</summary>
    public required string Reason { get; init; }

    /// <summary>Finds the details in the worker's log; exception text never travels.</summary>
    public required string IncidentId { get; init; }

    /// <summary>What the agent itself chose to say, up to 500 characters; absent for unexpected exceptions.</summary>
    public string? Detail { get; init; }

    /// <summary>Set when the failed work was the step's compensation.</summary>
    public bool? Compensating { get; init; }

    /// <summary>No attempt before this time has passed, in milliseconds (a target's <c>Retry-After</c>); absent: not said. Since 1.1.</summary>
    public long? RetryAfterMs { get; init; }

    /// <summary>
    /// The worker's contract, where the plan names none and the input is not one that the worker can read: nothing was begun, and an agent of another contract may do it.
    /// Absent: the failure is the agent's. Since 1.2.
    /// </summary>
    public string? Contract { get; init; }

    /// <summary>How long the worker had it, in milliseconds from its claim; absent: not said. Since 1.2.</summary>
    public long? WorkedMs { get; init; }
}

/// <summary>The agent needs an answer before it can go on. The step waits, durably, until the deadline.</summary>
[Contract("step.input-required", 1, 3)]
public sealed record InputRequired : IStepMessage
{
    /// <summary>
    /// How the ids of questions begin that ask whether an outside effect happened. Their answer is
    /// <c>{"verdict": "happened" | "did-not-happen" | "compensate", "result"?, "by"?, "note"?}</c>; until it comes the step is in doubt.
    /// </summary>
    public const string EffectQuestion = "effect:";

    /// <summary>
    /// The id of the question whether a step may call more runs than a tree usually has. Its answer is <c>true</c> or <c>false</c>.
    /// </summary>
    public const string MoreRunsQuestion = "runs:more";

    /// <summary>The most characters that a question may have, in <see cref="FullText"/>.</summary>
    public const int MaxQuestionLength = 32_000;

    /// <summary>The maximum size of <see cref="Subject"/> and of <see cref="DefaultAnswer"/>, in bytes of JSON.</summary>
    public const int MaxValueBytes = 32 * 1024;

    /// <summary>The maximum length of <see cref="Assignee"/>.</summary>
    public const int MaxAssigneeLength = 100;

    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>Chosen by the agent: 1 to 100 printable ASCII characters.</summary>
    public required string QuestionId { get; init; }

    /// <summary>For a person or agent to read, up to 2,000 characters.</summary>
    public required string Question { get; init; }

    /// <summary>
    /// The whole question with its line breaks, up to 32,000 characters; <see cref="Question"/> is then a preview for lists and older receivers. Absent:
    /// <see cref="Question"/> is the whole text. Since 1.2.
    /// </summary>
    public string? FullText { get; init; }

    /// <summary>JSON Schema of the expected answer; absent when any JSON will do.</summary>
    public JsonElement? AnswerSchema { get; init; }

    /// <summary>How long the question stays open, in milliseconds, at most 30 days. Absent: until the run's deadline.</summary>
    public long? DeadlineMs { get; init; }

    /// <summary>
    /// The host starts the next attempt after so many milliseconds even without an answer, at most after 30 days. The question stays open if that attempt asks it again.
    /// Absent: only an answer resumes the step. Since 1.3.
    /// </summary>
    public long? ResumeAfterMs { get; init; }

    /// <summary>
    /// Whether the deadlines and lock hold limits above the step pause until it resumes, within the host's limits. It applies only with <see cref="ResumeAfterMs"/>, to a
    /// question whose id begins with <c>nondeterminism:</c>. Absent: they keep running. Since 1.3.
    /// </summary>
    public bool? PausesLimits { get; init; }

    /// <summary>The data that the person decides on, up to 32 KB. It is shown with the question. Since 1.3.</summary>
    public JsonElement? Subject { get; init; }

    /// <summary>Who should answer, up to 100 characters. It routes notifications and filters the inbox, and grants no right. Since 1.3.</summary>
    public string? Assignee { get; init; }

    /// <summary>
    /// The answer that the host applies when <see cref="DeadlineMs"/> has passed, up to 32 KB. That time must precede the run's deadline, or the step fails at once.
    /// Absent: an unanswered question fails its step. Since 1.3.
    /// </summary>
    public JsonElement? DefaultAnswer { get; init; }

    /// <summary>How long the worker had it, in milliseconds from its claim; absent: not said. Since 1.1.</summary>
    public long? WorkedMs { get; init; }
}

/// <summary>Answers a question; the step resumes with a new attempt that sees it.</summary>
[Contract("step.input-answered", 1, 0)]
public sealed record InputAnswered : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required string QuestionId { get; init; }
    public required JsonElement Answer { get; init; }
    public required string AnsweredBy { get; init; }
}

/// <summary>Tells the workers of an agent type to stop an attempt.</summary>
[Contract("step.cancel", 1, 0)]
public sealed record CancelStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>The host no longer waits for a reply.</summary>
    public bool? Force { get; init; }
}

/// <summary>Commands an agent type to compensate a completed step.</summary>
[Contract("step.compensate", 1, 3)]
public sealed record CompensateStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required string AgentType { get; init; }
    public required JsonElement Input { get; init; }

    /// <summary>What the step had returned.</summary>
    public required JsonElement Output { get; init; }
    public required long TimeoutMs { get; init; }

    /// <summary>Set if a lock covers the step. It is higher than the token of every earlier holder, so a target can refuse their late calls. Since 1.1.</summary>
    public long? FencingToken { get; init; }

    /// <summary>The step's shared records by name. The result must then have the member <c>records</c>, even if nothing changed. Since 1.1.</summary>
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Priority"/>. Absent: normal. Since 1.1.</summary>
    public string? Priority { get; init; }

    /// <summary>The run's <see cref="SubmitRun.FairnessKey"/>. Since 1.1.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>The run at the top of the tree of child runs. Absent: this run has no parent. Since 1.2.</summary>
    public Guid? RootRunId { get; init; }

    /// <summary>The contract that executed the step, and must compensate it. Absent: it is unknown, or another agent type executed the step. Since 1.3.</summary>
    public string? Contract { get; init; }
}

/// <summary>The compensation succeeded.</summary>
[Contract("step.compensated", 1, 2)]
public sealed record StepCompensated : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>How long the worker had it, in milliseconds from its claim; absent: not said. Since 1.1.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>The new values of the shared records that were changed, by name. Required, even if empty, when the command had records. Since 1.2.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Records { get; init; }
}
