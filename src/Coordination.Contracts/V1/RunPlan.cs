using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>A workflow, defined as a graph of steps. Steps whose dependencies have completed run in parallel.</summary>
public sealed record RunPlan
{
    /// <summary>The human-readable name of the workflow, for example <c>ticket-triage</c>. 1 to 100 characters.</summary>
    public required string Name { get; init; }

    /// <summary>1 to 1,000 steps with unique ids. By default, a host accepts at most 100.</summary>
    public required IReadOnlyList<PlanStep> Steps { get; init; }

    /// <summary>
    /// The time limit of the whole run in milliseconds, measured from its acceptance. At most 30 days. Absent: the host's default (7 days).
    /// </summary>
    public long? DeadlineMs { get; init; }

    /// <summary>
    /// Gives a child run that its parent awaits the parent's deadline instead of the host's default. It has no effect on other runs, or if
    /// <see cref="DeadlineMs"/> is set. Since 1.7.
    /// </summary>
    public bool? InheritDeadline { get; init; }

    /// <summary>Whether a child run that has completed is exempt from its parent's compensation, together with its own child runs. Since 1.8.</summary>
    public bool? KeepCompleted { get; init; }

    /// <summary>
    /// The limits on child runs and their descendants, beyond which a person must approve. They raise the host's lower limits, up to its
    /// ceiling, and apply only in the plan of a root run that no step has submitted. Since 1.3.
    /// </summary>
    public CallLimits? Calls { get; init; }

    /// <summary>The spending limit of the run together with all runs that it causes. Inherited budgets apply too. Since 1.4.</summary>
    public RunBudget? Budget { get; init; }

    /// <summary>
    /// Up to 8 locks that the run holds from before its first step until it ends. Its steps and child runs may use only these names. Requires <c>run.submit.v2</c>.
    /// </summary>
    public IReadOnlyList<string>? Locks { get; init; }

    /// <summary>How long the run may hold its locks, in milliseconds, at most 24 hours. Absent: 1 hour. Requires <c>run.submit.v2</c>.</summary>
    public long? HoldMs { get; init; }

    /// <summary>Whether a host without support for locks would execute the plan incorrectly.</summary>
    internal bool UsesLocks => Locks is { Count: > 0 } || Steps?.Any(step => step?.UsesLocks is true) is true;
}

/// <summary>Limits the size of a tree of child runs. Exceeding a limit requires a person's approval.</summary>
public sealed record CallLimits
{
    /// <summary>The maximum number of levels below the root run, from 1 to 15. Absent: the host's setting (3 by default).</summary>
    public int? Depth { get; init; }

    /// <summary>The maximum number of runs below the root run, from 1 to 1,000. Absent: the host's setting (50 by default).</summary>
    public int? Runs { get; init; }
}

/// <summary>One step of a plan: a unit of work that an agent type executes.</summary>
public sealed record PlanStep
{
    /// <summary>The step's id, unique in the plan: 1 to 64 characters from <c>a-z 0-9 - _</c>.</summary>
    public required string Id { get; init; }

    /// <summary>The agent type that executes the step, for example <c>refund</c>: 1 to 64 characters from <c>a-z 0-9 -</c>.</summary>
    public required string AgentType { get; init; }

    /// <summary>
    /// The contract of the input and output as the agent declares it, for example <c>refund.v1</c>. Absent: the step requires no particular
    /// contract.
    /// </summary>
    public string? Contract { get; init; }

    /// <summary>The JSON object that is passed to the agent. Absent: an empty object.</summary>
    public JsonElement? Input { get; init; }

    /// <summary>
    /// The caller's values of the members that <see cref="Input"/> omits because they have their default: an object of up to 12 KB that maps JSON pointers to
    /// values. The token <c>*</c> stands for every item of an array or a dictionary. An agent reads those that it knows in place of its own defaults. They are
    /// no part of the plan's identity. Since 1.8.
    /// </summary>
    public JsonElement? OmittedInput { get; init; }

    /// <summary>
    /// Fills members of the input from the outputs of earlier steps. It maps a member name to <c>step</c> (the whole output) or to
    /// <c>step#/json/pointer</c>. The step depends on the steps that it names.
    /// </summary>
    public IReadOnlyDictionary<string, string>? InputFrom { get; init; }

    /// <summary>The ids of the steps that must complete before this one starts.</summary>
    public IReadOnlyList<string>? DependsOn { get; init; }

    /// <summary>The timeout of one attempt in milliseconds, at most 7 days. Absent: the host's default (15 minutes).</summary>
    public long? TimeoutMs { get; init; }

    /// <summary>The retry policy. Absent: 3 attempts with full jitter.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>The compensation that runs for this step if a later one fails.</summary>
    public CompensationPlan? Compensation { get; init; }

    /// <summary>
    /// Whether the step is a pivot. After it has completed, nothing is compensated and only forward recovery is attempted.
    /// </summary>
    public bool? Pivot { get; init; }

    /// <summary>
    /// Whether the run tolerates a failure of this step. Its dependents are then skipped, and the run ends as <c>partial</c>.
    /// </summary>
    public bool? Optional { get; init; }

    /// <summary>
    /// The number of agents of <see cref="AgentType"/> that execute the step, from 2 to 9. The step's output is the result that they agree
    /// on (<see cref="Agreement"/>). Since 1.1.
    /// </summary>
    public int? Agents { get; init; }

    /// <summary>The 2 to 9 agent types that each execute the step, including <see cref="AgentType"/>. Since 1.1.</summary>
    public IReadOnlyList<string>? Electorate { get; init; }

    /// <summary>
    /// How the agents' results are reconciled. Required with <see cref="Agents"/> or <see cref="Electorate"/>. Since 1.1.
    /// </summary>
    public AgreementPlan? Agreement { get; init; }

    /// <summary>The ballot that must authorize the step before it is dispatched to an agent. Since 1.1.</summary>
    public DecisionPlan? Decision { get; init; }

    /// <summary>
    /// The locks that the step and its compensation hold, up to 8 together with <see cref="Records"/>. A name has 1 to 200 characters, and <c>{/pointer}</c> in it is
    /// replaced by that value of the step's input. Requires <c>run.submit.v2</c>.
    /// </summary>
    public IReadOnlyList<string>? Locks { get; init; }

    /// <summary>The shared records that the step reads and may change, named like <see cref="Locks"/>. Naming a record locks it. Requires <c>run.submit.v2</c>.</summary>
    public IReadOnlyList<string>? Records { get; init; }

    /// <summary>How long the step may hold its locks, in milliseconds, at most 24 hours. Absent: 1 hour. Requires <c>run.submit.v2</c>.</summary>
    public long? HoldMs { get; init; }

    internal bool UsesLocks => Locks is { Count: > 0 } || Records is { Count: > 0 };
}

/// <summary>Defines when the results of several agents are equal, and which ballot policy decides if they differ.</summary>
public sealed record AgreementPlan
{
    /// <summary>The ballot policy that decides between different results.</summary>
    public required string Policy { get; init; }

    /// <summary>
    /// The comparison: <c>exact</c> (the whole JSON), <c>fields</c> (the members in <see cref="Fields"/>) or <c>numeric</c> (numbers within
    /// <see cref="Tolerance"/>). Absent: exact.
    /// </summary>
    public string? Compare { get; init; }

    /// <summary>
    /// 1 to 20 JSON pointers to the members that must be equal, for <c>fields</c>. For <c>numeric</c>, all members are compared if it is
    /// absent.
    /// </summary>
    public IReadOnlyList<string>? Fields { get; init; }

    /// <summary>The largest difference at which two numbers count as equal, for <c>numeric</c>. 0 or more.</summary>
    public double? Tolerance { get; init; }
}

/// <summary>Defines the ballot that must authorize a step.</summary>
public sealed record DecisionPlan
{
    /// <summary>The ballot policy.</summary>
    public required string Policy { get; init; }

    /// <summary>The question for the voters, up to 2,000 characters.</summary>
    public required string Question { get; init; }

    /// <summary>The option that authorizes the step. Its arguments are exactly the step's input.</summary>
    public required string Allow { get; init; }

    /// <summary>The other options, 1 to 20. The step fails if one of them is chosen.</summary>
    public required IReadOnlyList<string> Others { get; init; }

    /// <summary>One of <see cref="Others"/>, for policies that fall back to a safe option.</summary>
    public string? SafeOption { get; init; }

    /// <summary>The risk tier, as in <see cref="OpenBallot"/>.</summary>
    public string? Tier { get; init; }

    /// <summary>The risk flags, as in <see cref="OpenBallot"/>.</summary>
    public IReadOnlyList<string>? Flags { get; init; }

    /// <summary>References to evidence, as in <see cref="OpenBallot"/>.</summary>
    public IReadOnlyList<string>? Evidence { get; init; }
}

/// <summary>
/// The retry policy of a step: exponential backoff with full jitter, where delay = random(0, min(cap, base * 2^(attempt-1))).
/// </summary>
public sealed record RetryPolicy
{
    /// <summary>The maximum number of attempts including the first, from 1 to 20.</summary>
    public required int MaxAttempts { get; init; }

    /// <summary>The base delay of the backoff in milliseconds, from 0 to 3,600,000. Absent: 200.</summary>
    public long? BaseDelayMs { get; init; }

    /// <summary>The cap of the backoff in milliseconds, up to 86,400,000. Absent: 20,000.</summary>
    public long? MaxDelayMs { get; init; }
}

/// <summary>Defines how a completed step is compensated.</summary>
public sealed record CompensationPlan
{
    /// <summary>The agent type that executes the compensation.</summary>
    public required string AgentType { get; init; }

    /// <summary>
    /// The JSON object that is passed to the agent. Absent: the input of the compensated step. The agent also receives that step's output.
    /// </summary>
    public JsonElement? Input { get; init; }

    /// <summary>The timeout of one attempt, like <see cref="PlanStep.TimeoutMs"/>.</summary>
    public long? TimeoutMs { get; init; }

    /// <summary>The retry policy, like <see cref="PlanStep.Retry"/>.</summary>
    public RetryPolicy? Retry { get; init; }
}
