using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Commands an agent type to execute one attempt of a step.</summary>
[Contract("step.execute", 1, 7)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ExecuteStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required string AgentType { get; init; }
    public string? Contract { get; init; }
    public required JsonElement Input { get; init; }

    /// <summary>The timeout of this attempt in milliseconds, measured from when a worker claims it. At most 7 days.</summary>
    public required long TimeoutMs { get; init; }

    /// <summary>The answers to the questions that the step asked in earlier attempts, by question id.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Answers { get; init; }

    /// <summary>The ballot decision that authorizes the step. Absent if the step needs none. Since 1.1.</summary>
    public StepDecision? Decision { get; init; }

    /// <summary>
    /// The step's retry policy from the plan, which also applies to the calls within the step. Absent: the plan specifies none. Since 1.2.
    /// </summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>
    /// Whether a budget covers the step's run. If so, the worker charges each paid call before it makes the call. Since 1.3.
    /// </summary>
    public bool? Budgeted { get; init; }

    /// <summary>
    /// Set if a lock covers the step. It is higher than the token of every earlier holder, so a target can reject their late calls. Since
    /// 1.4.
    /// </summary>
    public long? FencingToken { get; init; }

    /// <summary>The step's shared records by name. The result must then have the member <c>records</c>, even if nothing changed. Since 1.4.</summary>
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Priority"/>. Absent: normal. Since 1.4.</summary>
    public string? Priority { get; init; }

    /// <summary>The run's <see cref="SubmitRun.FairnessKey"/>. Since 1.4.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>The root of the tree of child runs. Absent: this run has no parent. Since 1.5.</summary>
    public Guid? RootRunId { get; init; }

    /// <summary>The step's <see cref="PlanStep.OmittedInput"/>. Since 1.6.</summary>
    public JsonElement? OmittedInput { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Request"/>. Since 1.6.</summary>
    public RunRequest? Request { get; init; }

    /// <summary>
    /// The step's locks and records that have placeholders, as the plan names them. A worker can refuse an input if converting it would change
    /// one of those names. Since 1.7.
    /// </summary>
    public IReadOnlyList<string>? LockTemplates { get; init; }

    /// <summary>
    /// The milliseconds from the sending of this command to the earliest hold limit of the locks that cover the step. A stop or a held step can
    /// extend that limit. Absent if no lock covers the step. Since 1.7.
    /// </summary>
    public long? HoldLeftMs { get; init; }

    /// <summary>
    /// Whether the step has no limit of its own on its attempts or their duration. A worker may then suspend an attempt that has made progress, so that
    /// its timeout starts again. Since 1.7.
    /// </summary>
    public bool? RenewsTimeout { get; init; }

    /// <summary>
    /// The milliseconds for which this attempt may work before it asks whether the step may go on, in a question whose id begins with
    /// <c>more-work:</c>. The host allows that by itself if a budget of the run limits the step. Absent: the step never asks. Since 1.7.
    /// </summary>
    public long? WorkLeftMs { get; init; }

    /// <summary>Set if the run continues a failed one. Since 1.7.</summary>
    public StepContinuation? Continuation { get; init; }
}

/// <summary>Tells a worker that a step belongs to a run which continues a failed one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepContinuation
{
    /// <summary>The run that began the work. The agent sees this id, and idempotency keys and the ids of child runs derive from it.</summary>
    public required Guid OriginalRunId { get; init; }

    /// <summary>The step's last attempt in the failed run. It is 0 if the step had not begun.</summary>
    public required int AfterAttempt { get; init; }
}

/// <summary>A shared record as it was when its lock was granted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecordValue
{
    /// <summary>Increases by one with every write. It is 0 if the record has never been written.</summary>
    public required long Version { get; init; }

    /// <summary>Any JSON. Absent: the record has no value.</summary>
    public JsonElement? Value { get; init; }
}

/// <summary>Identifies the ballot decision that authorizes a step.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepDecision
{
    public required Guid BallotId { get; init; }

    /// <summary>The option that was chosen.</summary>
    public required string Option { get; init; }
}

/// <summary>Reports progress. It never ends an attempt.</summary>
[Contract("step.progress", 1, 2)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepProgress : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>The progress from 0 to 100. Absent if unknown.</summary>
    public int? Percent { get; init; }

    /// <summary>A human-readable note of up to 500 characters.</summary>
    public string? Note { get; init; }

    /// <summary>
    /// Increases with each report of an attempt. The run stores the report with the highest number, even if it arrives after the attempt's
    /// result. Absent: reports apply in the order of arrival, and only while the attempt is running. Since 1.1.
    /// </summary>
    public long? Sequence { get; init; }

    /// <summary>Set if the attempt is suspended until its next report or its reply. Absent: it is running. Since 1.2.</summary>
    public StepWait? Wait { get; init; }

    /// <summary>Set if the attempt has resumed: the milliseconds for which it was queued after its wait ended. Since 1.2.</summary>
    public long? QueuedMs { get; init; }
}

/// <summary>Reports that an attempt succeeded.</summary>
/// <remarks>A reply with events is sent as <c>step.completed.v2</c>, so that a host that would lose them cannot read it.</remarks>
[Contract("step.completed", 1, 4)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepCompleted : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required JsonElement Output { get; init; }

    /// <summary>
    /// The agent's descriptions of what is missing from the output: at most 20, of up to 500 characters each. Absent if nothing is missing.
    /// Since 1.1.
    /// </summary>
    public IReadOnlyList<string>? Missing { get; init; }

    /// <summary>The worker's processing time in milliseconds, measured from its claim. Absent: not reported. Since 1.2.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>
    /// Human-readable descriptions of at most 20 effects that the step made earlier but did not request again after it restarted. They
    /// remain in effect. Absent if there are none. Since 1.2.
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
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepEvent
{
    /// <summary>The message type as MassTransit names it, without <c>urn:message:</c>, for example <c>Claims.Contracts:ClaimFinished</c>.</summary>
    public required string Type { get; init; }

    /// <summary>The event's body, a JSON object.</summary>
    public required JsonElement Message { get; init; }
}

/// <summary>Reports that an attempt or a compensation failed.</summary>
[Contract("step.failed", 1, 3)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepFailed : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>One of <see cref="FailureClass"/>. It determines whether the step is retried.</summary>
    public required string Class { get; init; }

    /// <summary>One of <see cref="ReasonCode"/>.</summary>
    public required string Reason { get; init; }

    /// <summary>Identifies the details in the worker's log. Exception text is never sent.</summary>
    public required string IncidentId { get; init; }

    /// <summary>The agent's own error message, up to 500 characters. Absent for unexpected exceptions.</summary>
    public string? Detail { get; init; }

    /// <summary>Set if the step's compensation failed, and not its execution.</summary>
    public bool? Compensating { get; init; }

    /// <summary>
    /// The minimum delay before the next attempt in milliseconds, such as a target's <c>Retry-After</c>. Absent: not specified. Since 1.1.
    /// </summary>
    public long? RetryAfterMs { get; init; }

    /// <summary>
    /// The worker's contract, if the plan names none and the worker cannot read the input. No work has started, so an agent with another
    /// contract may execute the step. Absent: the agent itself failed. Since 1.2.
    /// </summary>
    public string? Contract { get; init; }

    /// <summary>The worker's processing time in milliseconds, measured from its claim. Absent: not reported. Since 1.2.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>
    /// The last attempt in which a call of the step succeeded. If that is this one, a timeout need not count as a failure. Absent: none has, or every failure
    /// counts. Since 1.3.
    /// </summary>
    public int? ProgressAttempt { get; init; }
}

/// <summary>Reports that the agent needs an answer to continue. The step waits durably, at most until the deadline.</summary>
[Contract("step.input-required", 1, 4)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InputRequired : IStepMessage
{
    /// <summary>
    /// The id prefix of questions that ask whether an external effect happened. Their answer is
    /// <c>{"verdict": "happened" | "did-not-happen" | "compensate", "result"?, "by"?, "note"?}</c>. The step is in doubt until it is
    /// answered.
    /// </summary>
    public const string EffectQuestion = "effect:";

    /// <summary>
    /// The id of the question that asks whether a step may exceed its tree's limit on child runs. Its answer is <c>true</c> or
    /// <c>false</c>.
    /// </summary>
    public const string MoreRunsQuestion = "runs:more";

    /// <summary>The maximum length of a question in <see cref="FullText"/>, in characters.</summary>
    public const int MaxQuestionLength = 32_000;

    /// <summary>The maximum size of <see cref="Subject"/> and of <see cref="DefaultAnswer"/>, in bytes of JSON.</summary>
    public const int MaxValueBytes = 32 * 1024;

    /// <summary>The maximum length of <see cref="Assignee"/>.</summary>
    public const int MaxAssigneeLength = 100;

    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>The id that the agent chose for the question: 1 to 100 printable ASCII characters.</summary>
    public required string QuestionId { get; init; }

    /// <summary>The text for the person or agent who answers, up to 2,000 characters.</summary>
    public required string Question { get; init; }

    /// <summary>
    /// The whole question with its line breaks, up to 32,000 characters; <see cref="Question"/> is then a preview for lists and older receivers. Absent:
    /// <see cref="Question"/> is the whole text. Since 1.2.
    /// </summary>
    public string? FullText { get; init; }

    /// <summary>The JSON Schema of the expected answer. Absent if any JSON is accepted.</summary>
    public JsonElement? AnswerSchema { get; init; }

    /// <summary>How long the question stays open, in milliseconds, at most 30 days. Absent: until the run's deadline.</summary>
    public long? DeadlineMs { get; init; }

    /// <summary>
    /// The delay in milliseconds, at most 30 days, after which the host starts the next attempt even without an answer. The question stays
    /// open if that attempt asks it again. Absent: only an answer resumes the step. Since 1.3.
    /// </summary>
    public long? ResumeAfterMs { get; init; }

    /// <summary>
    /// Whether the deadlines and lock hold limits that enclose the step are paused until it resumes, within the host's limits. It applies
    /// only with <see cref="ResumeAfterMs"/>, to a question whose id begins with <c>nondeterminism:</c>. Absent: they keep running. Since
    /// 1.3.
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

    /// <summary>
    /// Whether a person's answer starts the count of the step's questions again. The worker must then accept up to 100,000 answers in a command, and
    /// follow <see cref="ExecuteStep.WorkLeftMs"/>. Absent: a step may ask 50 questions in all. Since 1.4.
    /// </summary>
    public bool? AnswerIsProgress { get; init; }

    /// <summary>The worker's processing time in milliseconds, measured from its claim. Absent: not reported. Since 1.1.</summary>
    public long? WorkedMs { get; init; }
}

/// <summary>Answers a question. The step resumes with a new attempt, which receives the answer.</summary>
[Contract("step.input-answered", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InputAnswered : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required string QuestionId { get; init; }
    public required JsonElement Answer { get; init; }
    public required string AnsweredBy { get; init; }
}

/// <summary>Commands the workers of an agent type to cancel an attempt.</summary>
[Contract("step.cancel", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CancelStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>Whether the host has stopped waiting for a reply.</summary>
    public bool? Force { get; init; }
}

/// <summary>Commands an agent type to compensate a completed step.</summary>
[Contract("step.compensate", 1, 5)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CompensateStep : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required string AgentType { get; init; }
    public required JsonElement Input { get; init; }

    /// <summary>The output of the completed step.</summary>
    public required JsonElement Output { get; init; }
    public required long TimeoutMs { get; init; }

    /// <summary>
    /// Set if a lock covers the step. It is higher than the token of every earlier holder, so a target can reject their late calls. Since
    /// 1.1.
    /// </summary>
    public long? FencingToken { get; init; }

    /// <summary>The step's shared records by name. The result must then have the member <c>records</c>, even if nothing changed. Since 1.1.</summary>
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Priority"/>. Absent: normal. Since 1.1.</summary>
    public string? Priority { get; init; }

    /// <summary>The run's <see cref="SubmitRun.FairnessKey"/>. Since 1.1.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>The root of the tree of child runs. Absent: this run has no parent. Since 1.2.</summary>
    public Guid? RootRunId { get; init; }

    /// <summary>The contract that executed the step, and must compensate it. Absent: it is unknown, or another agent type executed the step. Since 1.3.</summary>
    public string? Contract { get; init; }

    /// <summary>The step's <see cref="PlanStep.OmittedInput"/>, unless the compensation has an input of its own. Since 1.4.</summary>
    public JsonElement? OmittedInput { get; init; }

    /// <summary>The run's <see cref="SubmitRun.Request"/>. Since 1.4.</summary>
    public RunRequest? Request { get; init; }

    /// <summary>
    /// The last attempt before an operator requested this compensation again. The worker repeats the calls that had failed by then, with their idempotency
    /// keys. Absent: no operator has. Since 1.4.
    /// </summary>
    public int? RequestedAfterAttempt { get; init; }

    /// <summary>Set if the run continues a failed one. Since 1.5.</summary>
    public StepContinuation? Continuation { get; init; }
}

/// <summary>Reports that a compensation succeeded.</summary>
[Contract("step.compensated", 1, 2)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepCompensated : IStepMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>The worker's processing time in milliseconds, measured from its claim. Absent: not reported. Since 1.1.</summary>
    public long? WorkedMs { get; init; }

    /// <summary>The new values of the shared records that were changed, by name. Required, even if empty, when the command had records. Since 1.2.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Records { get; init; }
}
