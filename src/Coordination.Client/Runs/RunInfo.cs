using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>A run as the database shows it.</summary>
public sealed partial record RunInfo
{
    /// <summary>The run is executing or waiting.</summary>
    public const string Running = "running";

    /// <summary>The run is stopping its steps.</summary>
    public const string Cancelling = "cancelling";

    /// <summary>The run is compensating its completed steps.</summary>
    public const string Compensating = "compensating";

    /// <summary>Terminal: every step is done. The result may still be degraded; see <see cref="Missing"/>.</summary>
    public const string Completed = "completed";

    /// <summary>Terminal: some steps are done and stay done, and others are not.</summary>
    public const string Partial = "partial";

    /// <summary>Terminal: a step has failed.</summary>
    public const string Failed = "failed";

    /// <summary>Terminal: the run was cancelled.</summary>
    public const string Cancelled = "cancelled";

    /// <summary>Terminal: the run's deadline has passed.</summary>
    public const string Expired = "expired";

    /// <summary>Terminal: the host has refused the submission; see <see cref="Problems"/>.</summary>
    public const string Rejected = "rejected";

    public required Guid RunId { get; init; }

    /// <summary>One of the constants of this type, such as <see cref="Running"/> or <see cref="Completed"/>.</summary>
    public required string Status { get; init; }

    /// <summary>The run's deadline; only compensation continues after it. Null until the run is accepted.</summary>
    public DateTimeOffset? DeadlineAt { get; init; }

    /// <summary>Reason code of a status that is not plain success.</summary>
    public string? Reason { get; init; }

    /// <summary>For a rejected submission every problem found, as JSON.</summary>
    public JsonElement? Problems { get; init; }

    /// <summary>The step whose failure ended the run; null when none did.</summary>
    public string? FailedStep { get; init; }

    /// <summary>
    /// The error message of the failed step, or the limit that ended the run; otherwise null. An agent gets only the former of its child runs.
    /// </summary>
    public string? Detail { get; init; }

    /// <summary>
    /// Removes the detail that the client words itself, and what can change later. An agent may put a child run's failure into a prompt, which must be the
    /// same in every replay.
    /// </summary>
    internal RunInfo AsStored() => this with { Detail = FailedStep is null ? null : Detail, StandingActs = [] };

    /// <summary>
    /// The steps for which a compensation has run, their own or that of a child run, and none is left, in the order of compensation. A reversal that an operator has
    /// recorded counts as the step's compensation. <see cref="StandingActs"/> lists what had none.
    /// </summary>
    public IReadOnlyList<string> Compensated { get; init; } = [];

    /// <summary>The steps that still need compensation after the run has ended. Transient failures are retried for a day by default; then an operator must act.</summary>
    public IReadOnlyList<string> NotCompensated { get; init; } = [];

    /// <summary>
    /// For a run that has ended without completing, up to 100 acts that no compensation has reversed: the effects of the run and its child runs that are done or
    /// in doubt, such as <c>pay: refund@1 (done)</c>, the shared records that they have written, the child runs that still run, and the detached runs
    /// that they have submitted. Calls that may have reversed some of
    /// the effects, as those of a clean-up, follow as <c>book: release@1 (done, as a reversal)</c>. An agent gets those of a failed child run under the defaults 0.7.
    /// </summary>
    [JsonIgnore]
    public IReadOnlyList<string> StandingActs { get; init; } = [];

    /// <summary>Outputs of the steps that no other depends on, by step id; empty until the run is terminal. Above 64 MB in total, the largest are omitted.</summary>
    public IReadOnlyDictionary<string, JsonElement> Outputs { get; init; } = new Dictionary<string, JsonElement>(StringComparer.Ordinal);

    /// <summary>
    /// What the outputs of the run's steps lack, as up to 100 entries <c>step: what</c>; empty until the run is terminal. An agent has declared each with
    /// <c>context.Missing</c>, or a fallback model has answered, or <see cref="Output{T}(string)"/> has read a member that seems to be renamed.
    /// </summary>
    public IReadOnlyList<string> Missing
    {
        get => WithNotices(field);
        init;
    } = [];

    /// <summary>Whether the result lacks something, even if the run has completed. <see cref="Missing"/> says what.</summary>
    public bool IsDegraded => Missing.Count > 0;

    /// <summary>What the run has cost so far, by itself and with its child runs and votes.</summary>
    public RunCost Cost { get; init; } = RunCost.None;

    /// <summary>The run that the submission joined by its business scope, and that the other properties describe; null if it joined none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Guid? JoinedRunId { get; init; }

    /// <summary>When the run's content was erased, or null. An erased run keeps its status and cost, and has no <see cref="Outputs"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ErasedAt { get; init; }

    /// <summary>The hash of the accepted plan; null for a submission that has joined another run.</summary>
    [JsonIgnore]
    internal string? PlanHash { get; init; }

    /// <summary>When the run ended, by the database clock.</summary>
    internal DateTimeOffset? EndedAt { get; init; }

    /// <summary>Whether an output still contains unresolved references.</summary>
    internal bool HasReferences => Outputs.Values.Any(BodyReference.IsIn);

    /// <summary>Whether the status is final.</summary>
    public bool IsTerminal => Status is Completed or Partial or Failed or Cancelled or Expired or Rejected;
}
