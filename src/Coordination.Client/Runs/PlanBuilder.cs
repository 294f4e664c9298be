using System.ComponentModel;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>Starts a plan: <c>var plan = Plan.Named("triage"); plan.AddStep("read", Agents.Reader, new(id));</c></summary>
public static class Plan
{
    /// <summary>A plan without steps yet.</summary>
    public static PlanBuilder Named(string name) => new(name);
}

/// <summary>Builds a <see cref="RunPlan"/> step by step. The plan is validated when it is submitted.</summary>
public sealed partial class PlanBuilder
{
    private readonly string name;
    private readonly List<PlanStep> steps = [];
    private TimeSpan? deadline;
    private CallLimits? calls;
    private RunBudget? budget;
    private IReadOnlyList<string>? runLocks;
    private TimeSpan? runHold;

    internal PlanBuilder(string name) => this.name = name;

    /// <summary>Sets the time that the whole run may take, counted from its acceptance.</summary>
    public PlanBuilder Within(TimeSpan time)
    {
        deadline = time;
        return this;
    }

    /// <summary>
    /// Raises the host's limits on the child runs that steps may start without approval. It is ignored in the plan of a run that a step submits, where the root run's
    /// plan applies.
    /// </summary>
    /// <param name="depth">Levels below this run, 1 to 15. Null means the host's limit.</param>
    /// <param name="runs">Runs below this run, 1 to 1,000. Null means the host's limit.</param>
    public PlanBuilder Calls(int? depth = null, int? runs = null)
    {
        calls = new CallLimits { Depth = depth, Runs = runs };
        return this;
    }

    /// <summary>Limits what the run may spend together with all runs that it causes, including detached ones.</summary>
    /// <param name="usd">The limit in US dollars.</param>
    /// <param name="tokens">The limit in input and output tokens.</param>
    /// <param name="whenUsedUp">What happens to a call that the budget cannot pay for.</param>
    /// <param name="strict">Charges the most that a call can cost instead of an estimate.</param>
    /// <exception cref="ArgumentException">There is no limit, or one is out of range.</exception>
    public PlanBuilder Budget(decimal? usd = null, long? tokens = null, BudgetMode whenUsedUp = BudgetMode.Hold, bool strict = false)
    {
        BudgetArguments.Amounts(usd, tokens);
        budget = new RunBudget
        {
            // Without trailing zeros, so that 5m and 5.00m give the same plan.
            Usd = usd / 1.000000000000000000000000000m,
            Tokens = tokens,
            WhenUsedUp = whenUsedUp == BudgetMode.Hold ? null : EnumNames.Of(whenUsedUp),
            Strict = strict ? true : null,
        };
        return this;
    }

    /// <summary>Adds a step by the name of its agent type. New code uses <c>AddStep</c> with a contract.</summary>
    /// <param name="id">Unique in the plan: 1 to 64 of <c>a-z 0-9 - _</c>.</param>
    /// <param name="agent">The agent type that executes the step.</param>
    /// <param name="input">The agent's input or a part of it; serialized by the agents' JSON rules (camelCase).</param>
    /// <param name="after">Steps that must complete first.</param>
    /// <param name="inputFrom">
    /// Input members taken from earlier outputs: member to <c>step</c> or <c>step#/json/pointer</c>. The steps named become dependencies.
    /// </param>
    /// <param name="timeout">Time one attempt may take.</param>
    /// <param name="retry">The retry policy.</param>
    /// <param name="compensateWith">The agent type that compensates this step if a later one fails; often the same type.</param>
    /// <param name="compensationInput">Input of the compensation.</param>
    /// <param name="pivot">Whether this is the pivot: once it completes, nothing is compensated.</param>
    /// <param name="optional">Its failure leaves the run partial instead of failed.</param>
    /// <param name="contract">Contract of input and output, for example <c>refund.v1</c>.</param>
    /// <param name="agents">Sends the step to this many agents of the type, 2 to 9. Requires <paramref name="agreement"/>.</param>
    /// <param name="electorate">Sends the step to each of these agent types, which must include <paramref name="agent"/>. Requires <paramref name="agreement"/>.</param>
    /// <param name="agreement">How the agents' outputs are compared, and the ballot policy that decides if they differ.</param>
    /// <param name="decision">A ballot that must approve the step with exactly its input.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public PlanBuilder Step(
        string id,
        string agent,
        object? input = null,
        IEnumerable<string>? after = null,
        IReadOnlyDictionary<string, string>? inputFrom = null,
        TimeSpan? timeout = null,
        RetryPolicy? retry = null,
        string? compensateWith = null,
        object? compensationInput = null,
        bool pivot = false,
        bool optional = false,
        string? contract = null,
        int? agents = null,
        IReadOnlyList<string>? electorate = null,
        AgreementPlan? agreement = null,
        DecisionPlan? decision = null
    )
    {
        var dependencies = (after ?? [])
            .Concat((inputFrom?.Values ?? []).Select(source => source.Split('#')[0]))
            .Distinct(StringComparer.Ordinal)
            .ToList();
        steps.Add(
            new PlanStep
            {
                Id = id,
                AgentType = agent,
                Contract = contract,
                Input = Json(input, $"The input of step '{id}'", steps.Count),
                InputFrom = inputFrom,
                DependsOn = dependencies.Count == 0 ? null : dependencies,
                TimeoutMs = Milliseconds(timeout),
                Retry = retry,
                Compensation = compensateWith is null
                    ? null
                    : new CompensationPlan
                    {
                        AgentType = compensateWith,
                        Input = Json(compensationInput, CompensationInput(id), steps.Count),
                    },
                Pivot = pivot ? true : null,
                Optional = optional ? true : null,
                Agents = agents,
                Electorate = electorate,
                Agreement = agreement,
                Decision = decision,
            }
        );
        return this;
    }

    /// <summary>Sets the compensation of the last added step, which runs if a later step fails. It offers more settings than <see cref="PlanStepOptions.Compensate"/>.</summary>
    /// <param name="agent">The agent type that compensates the step; often the same type.</param>
    /// <param name="input">The compensation's input; by default the step's input. The agent also receives the step's output.</param>
    /// <param name="timeout">Time one attempt may take.</param>
    /// <param name="retry">The retry policy; by default the host's. Transient failures are retried beyond it, by default for a day after the run ends.</param>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder UndoneBy(string agent, object? input = null, TimeSpan? timeout = null, RetryPolicy? retry = null) =>
        ChangeLast(
            nameof(UndoneBy),
            step =>
                step with
                {
                    Compensation = new CompensationPlan
                    {
                        AgentType = agent,
                        Input = Json(input, CompensationInput(step.Id), steps.Count - 1),
                        TimeoutMs = Milliseconds(timeout),
                        Retry = retry,
                    },
                }
        );

    /// <summary>
    /// Adds locks to the last added step. The host grants all of them together before it sends the step, and releases them when the step ends. Its compensation takes
    /// them again.
    /// </summary>
    /// <param name="names">Up to 8 together with the step's records. <c>{/id}</c> in a name is replaced by the input member <c>id</c>.</param>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Locks(params IEnumerable<string> names) =>
        ChangeLast(nameof(Locks), step => step with { Locks = Added(step.Locks, names) });

    /// <summary>Names the shared records that the last added step reads and may change. Naming a record locks it.</summary>
    /// <inheritdoc cref="Locks"/>
    public PlanBuilder Records(params IEnumerable<string> names) =>
        ChangeLast(nameof(Records), step => step with { Records = Added(step.Records, names) });

    /// <summary>Sets how long the last added step may hold its locks before it fails with LOCK_TIMEOUT: 1 hour by default, 24 hours at most.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder HoldLimit(TimeSpan limit) => ChangeLast(nameof(HoldLimit), step => step with { HoldMs = Milliseconds(limit) });

    /// <summary>Adds locks that the run holds from before its first step until it ends. Its steps and child runs may then use only these names.</summary>
    /// <param name="names">Up to 8 names without placeholders.</param>
    public PlanBuilder RunLocks(params IEnumerable<string> names)
    {
        runLocks = Added(runLocks, names);
        return this;
    }

    /// <summary>Sets how long the run may hold its locks before it fails with LOCK_TIMEOUT: 1 hour by default, 24 hours at most.</summary>
    public PlanBuilder RunHoldLimit(TimeSpan limit)
    {
        runHold = limit;
        return this;
    }

    private PlanBuilder ChangeLast(string method, Func<PlanStep, PlanStep> change)
    {
        if (steps.Count == 0)
        {
            throw new InvalidOperationException($"{method} applies to the preceding step: call AddStep first.");
        }

        steps[^1] = change(steps[^1]);
        return this;
    }

    // An unused member stays null, so that the plan keeps its hash.
    private static string[]? Added(IReadOnlyList<string>? before, IEnumerable<string> names) =>
        (before ?? []).Concat(names).ToArray() is { Length: > 0 } all ? all : null;

    /// <summary>Creates the plan from the steps added so far.</summary>
    public RunPlan Build() =>
        WithOnce(
            new()
            {
                Name = name,
                Steps = [.. WithOmittedInputs([.. steps.Select(WithNeededDefaults)]).Select(WithLosses)],
                DeadlineMs = Milliseconds(deadline),
                KeepCompleted = keepsCompleted && steps is [_] ? true : null,
                InheritDeadline = wholeInputs.Count > 0 && deadline is null ? true : null,
                Calls = calls,
                Budget = budget,
                Locks = runLocks,
                HoldMs = Milliseconds(runHold),
            }
        );

    /// <summary>As <see cref="Build"/>.</summary>
    public static implicit operator RunPlan(PlanBuilder builder) => builder.Build();

    private static long? Milliseconds(TimeSpan? time) => time is { } t ? (long)t.TotalMilliseconds : null;
}
