using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>Optional settings of a submission.</summary>
public sealed record SubmitOptions
{
    /// <summary>The run's id. Null generates a new id. Submitting the same id again joins the existing run. Set either this or <see cref="IdempotencyKey"/>.</summary>
    public Guid? RunId { get; init; }

    /// <summary>
    /// Identifies the request, for example by a claim's number: 1 to 200 characters. The same tenant, team, plan name and key give the same run for as long as that run is
    /// retained, also inside a step. Repeating the key with another plan or input throws, unless the host has rejected the first.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Up to 8 labels by which operators find the run, for example <c>[new("customer", "17")]</c>. Child runs, detached runs, reruns and ballots inherit them. A key has
    /// 1 to 64 ASCII letters, digits, '-', '_' or '.', and may repeat. A value has 1 to 200 characters, without control characters or double quotes.
    /// </summary>
    public IReadOnlyList<KeyValuePair<string, string>>? Labels { get; init; }

    /// <summary>The requester's name, 1 to 200 characters. Null means the name of this program.</summary>
    public string? Requester { get; init; }

    /// <summary>
    /// The user whom this program has authenticated. The run's agents and those of its child runs find it in their context. A child run cannot
    /// have a caller of its own, and a repeated submission keeps the first.
    /// </summary>
    public RunCaller? Caller { get; init; }

    /// <summary>What the run is about, for example <c>ticket/4711</c>: one unfinished run per requester and scope.</summary>
    public string? BusinessScope { get; init; }

    /// <summary>The run's tenant, 1 to 64 of <c>a-z 0-9 -</c>. Null means the tenant of the submitting step, or <c>default</c> outside a step.</summary>
    public string? Tenant { get; init; }

    /// <summary>
    /// Makes a run that a step submits the root of a new tree instead of a child of the step's run. Cancelling the step's run does not cancel it, and it does not count
    /// towards that tree's limits. It still inherits the run's budgets, priority and fairness key.
    /// </summary>
    public bool Detached { get; init; }

    /// <summary>The priority of the run's steps when they wait for a slot or a backend. Null means the priority of the submitting run, or normal.</summary>
    public RunPriority? Priority { get; init; }

    /// <summary>
    /// Whom the run serves, for example a customer: 1 to 100 characters. Within a tenant, the keys take turns when steps wait for a slot or a backend. Null means
    /// the key of the submitting run, if any.
    /// </summary>
    public string? FairnessKey { get; init; }

    /// <summary>After this moment the submission is not accepted any more.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>
    /// When the run starts, at most 365 days ahead. The host accepts the run at once, so it can be read, awaited and cancelled, and its deadline counts from this time.
    /// Null or a time in the past starts it now.
    /// </summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>For a message to a conversation: what it does if earlier turns have not ended. A repeated message is never refused and cancels nothing.</summary>
    public WhenBusy WhenBusy { get; init; }

    /// <summary>
    /// For a message to a conversation: one budget for this turn, all later ones and the runs that they cause. Null leaves the conversation's budget as it is. Other
    /// values than those named last replace its limits and its mode, and what it has spent still counts.
    /// </summary>
    public RunBudget? ConversationBudget { get; init; }

    /// <summary>The text of <see cref="SubmitRun.Title"/>, of any length.</summary>
    internal string? Title { get; init; }

    /// <inheritdoc cref="RunRequest.Body"/>
    internal System.Text.Json.JsonElement? RequestBody { get; init; }

    /// <inheritdoc cref="AdmissionRequest.HasDefaultLimits"/>
    internal bool HasDefaultLimits { get; init; }

    /// <inheritdoc cref="AdmissionRequest.Defaults"/>
    internal ReleaseDefaults? DefaultsOfLimits { get; init; }
}
