using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Describes the attempt that an agent executes, and gives it effects, models and child runs. In tests use <see cref="TestAgentContext"/>.</summary>
public abstract partial class AgentContext
{
    private IReadOnlyDictionary<string, JsonElement> answers = NoAnswers;

    private protected AgentContext() { }

    /// <summary>The run the step belongs to. In a continuation, it stays the id of the run that began the work.</summary>
    public required Guid RunId { get; init; }

    /// <summary>The step's id in the plan.</summary>
    public required string StepId { get; init; }

    /// <summary>The attempt's number, counted from 1.</summary>
    public required int Attempt { get; init; }

    /// <summary>The name the agent is registered under.</summary>
    public required string AgentType { get; init; }

    /// <summary>The tenant that the run belongs to; <c>default</c> if there is only one.</summary>
    public required string Tenant { get; init; }

    /// <summary>When this attempt times out, by the database clock; null if it has no limit.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>A logger whose scope carries the run, step and attempt. Under the defaults 0.7 it omits the lines that a replay repeats.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>Answers to the step's questions, by question id.</summary>
    public IReadOnlyDictionary<string, JsonElement> Answers
    {
        get
        {
            HasReadAnswers = true;
            return answers;
        }
        init => answers = value;
    }

    /// <summary>Adds the answers that a test's earlier attempts have got, such as the default of a question.</summary>
    private protected void AddAnswers(IEnumerable<KeyValuePair<string, JsonElement>> given) =>
        answers = answers.UnionBy(given, answer => answer.Key).ToDictionary(StringComparer.Ordinal);

    /// <summary>Whether the agent may have used an answer without asking its question again.</summary>
    internal bool HasReadAnswers { get; private set; }

    /// <summary>The decision of the ballot that the plan holds before this step; null if there is none. Pass it to the effect that it allows, whose arguments must be the
    /// step's input.</summary>
    public DecisionToken? Decision { get; init; }

    /// <summary>Returns the idempotency key of one external side effect of this step. It is the same in every attempt, after every resume and in every process.</summary>
    /// <param name="tool">The name of the action, for example <c>refund</c>.</param>
    /// <param name="scope">
    /// The values that distinguish several uses of the tool within the step, such as an order id and an amount in cents. Do not pass free text from a
    /// model: it changes between calls and would produce a new key.
    /// </param>
    /// <returns>52 characters of <c>A-Z 2-7</c>.</returns>
    public string EffectKey(string tool, params ReadOnlySpan<string> scope) => Workers.EffectKey.Of(Tenant, RunId, StepId, tool, scope);

    /// <summary>
    /// Reports the step's progress for people to see. An attempt sends at most one report per second. Of the reports in between it sends the newest,
    /// when the second is over or before the attempt ends.
    /// </summary>
    /// <param name="percent">0 to 100; null when unknown.</param>
    /// <param name="note">Up to 500 characters; longer ones are cut.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public abstract Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default);

    /// <summary>
    /// Performs an external side effect durably. Across crashes, retries and repeated requests, the call is repeated only as its class allows, and
    /// its first result is returned every time. The journal records the intent before the call and the outcome after it.
    /// </summary>
    /// <param name="tool">The action's name, for one effect per step. An <see cref="EffectTool"/> allows several, distinguished by its scope.</param>
    /// <param name="effectClass">Determines how the worker recovers when a call's outcome is unknown.</param>
    /// <param name="args">The arguments, as an object. Requesting the same effect with other arguments fails.</param>
    /// <param name="call">Makes the call with the idempotency key and the attempt's token. A <see cref="EffectClass.Keyed"/> call must pass the key on.</param>
    /// <exception cref="EffectFailure">The effect failed, and no further retry is allowed.</exception>
    /// <exception cref="InputRequiredException">The effect is in doubt, and a person must resolve it. Let the exception propagate.</exception>
    public Task<T> Effect<T>(string tool, EffectClass effectClass, object? args, Func<string, CancellationToken, Task<T>> call) =>
        Effect(new EffectTool(tool, effectClass), args, call, probe: null);

    /// <inheritdoc cref="Effect{T}(string, EffectClass, object?, Func{string, CancellationToken, Task{T}})"/>
    /// <param name="tool">The declaration of the effect.</param>
    /// <param name="args">The arguments, as an object that has the members named in the tool's scope.</param>
    /// <param name="call">Makes the call, with its idempotency key.</param>
    /// <param name="probe">Asks the target whether the effect with this key happened; needed for <see cref="EffectClass.Probed"/>.</param>
    /// <param name="decision">Required for a tool with a <see cref="EffectTool.Tier"/>; the first call consumes it. Without a matching one: ADMISSION_DENIED.</param>
    public Task<T> Effect<T>(
        EffectTool tool,
        object? args,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe = null,
        DecisionToken? decision = null
    ) => Effect(tool, args, identity: null, call, probe, decision);

    /// <summary>The same, with the arguments that identify the request in a replay.</summary>
    internal Task<T> Effect<T>(
        EffectTool tool,
        object? args,
        object? identity,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        DecisionToken? decision
    )
    {
        ArgumentNullException.ThrowIfNull(tool);
        ArgumentNullException.ThrowIfNull(call);
        var probed = tool.Class == EffectClass.Probed || tool.VerifiedWithin is not null;
        return probed && probe is null
            ? throw new ArgumentException(
                $"Effect tool '{tool.Name}' needs a probe that checks whether the effect happened. Pass one.",
                nameof(probe)
            )
            : Session.PerformAsync(Session.Intent(tool, args, decision, identity), call, probe, notes: null);
    }

    /// <inheritdoc cref="Effect{T}(string, EffectClass, object?, Func{string, CancellationToken, Task{T}})"/>
    public Task Effect(string tool, EffectClass effectClass, object? args, Func<string, CancellationToken, Task> call) =>
        Effect(new EffectTool(tool, effectClass), args, call);

    /// <inheritdoc cref="Effect{T}(EffectTool, object?, Func{string, CancellationToken, Task{T}}, Func{string, CancellationToken, Task{ProbeAnswer{T}}}?, DecisionToken?)"/>
    public Task Effect(EffectTool tool, object? args, Func<string, CancellationToken, Task> call, DecisionToken? decision = null)
    {
        ArgumentNullException.ThrowIfNull(call);
        return Effect(
            tool,
            args,
            async (key, token) =>
            {
                await call(key, token);
                return default(NoResult);
            },
            probe: null,
            decision
        );
    }

    /// <summary>
    /// Makes a journaled call without side effects. It is retried if it fails. Once it has succeeded, later attempts of the step replay its result. Under the
    /// defaults 0.7 a second, equal read is made again; without them it gets the first one's result.
    /// </summary>
    /// <param name="name">The name of the read.</param>
    /// <param name="args">The arguments, which identify the read in a replay.</param>
    /// <param name="call">Makes the call.</param>
    /// <exception cref="EffectFailure">The read failed, and no further retry is allowed.</exception>
    public Task<T> Read<T>(string name, object? args, Func<CancellationToken, Task<T>> call) =>
        Read(new EffectTool(name, EffectClass.Pure), args, call);

    /// <inheritdoc cref="Read{T}(string, object?, Func{CancellationToken, Task{T}})"/>
    /// <param name="tool">The read's name, timeout and retry limit (<see cref="EffectTool.MostCalls"/>). Its class is taken to be <see cref="EffectClass.Pure"/>.</param>
    /// <param name="args">The arguments, which identify the read in a replay.</param>
    /// <param name="call">Makes the call.</param>
    public Task<T> Read<T>(EffectTool tool, object? args, Func<CancellationToken, Task<T>> call)
    {
        ArgumentNullException.ThrowIfNull(tool);
        ArgumentNullException.ThrowIfNull(call);
        return Session.PerformAsync(
            Session.ReadIntent(tool with { Class = EffectClass.Pure }, args),
            (_, token) => call(token),
            probe: null,
            notes: null
        );
    }

    /// <summary>Returns the current time and records it, so that later attempts of the step replay the same value.</summary>
    public DateTimeOffset Now() => Session.Values.Now();

    /// <summary>When the step's first attempt began, in UTC. It is the same in every replay, so a prompt can take today's date from it.</summary>
    public DateTimeOffset StartedAt => Session.Scheduler.Settings.StartedAt;

    /// <summary>Returns a new id and records it, so that later attempts of the step replay the same value.</summary>
    public Guid NewId() => Session.Values.NewId();

    /// <summary>Returns a random number from 0 up to 1 and records it, so that later attempts of the step replay the same value.</summary>
    public double NextRandom() => Session.Values.NextRandom();

    /// <summary>Saves a checkpoint, for example the position in a long task. Later attempts of the step read it with <see cref="Kept{T}"/>. The last value saved under a
    /// name wins.</summary>
    /// <param name="name">Names the value within the step: 1 to 100 characters.</param>
    /// <param name="value">Up to 8 MB as JSON. It may contain chat messages.</param>
    /// <exception cref="ArgumentException">The name or the value is too long.</exception>
    public Task KeepAsync<T>(string name, T value) => Session.Kept.KeepAsync(name, value, CheckpointMessages.Instance);

    /// <summary>Returns the checkpoint that this step has saved under a name, or <paramref name="otherwise"/> if there is none.</summary>
    public T Kept<T>(string name, T otherwise) => Session.Kept.Find(name, otherwise, CheckpointMessages.Instance);

    /// <summary>
    /// Declares that the step's result is incomplete. Without the defaults 0.6, and in a compensation, a step that has
    /// caught an <see cref="EffectFailure"/> fails unless it calls this.
    /// </summary>
    /// <param name="what">What is missing, for a person to read; up to 500 characters.</param>
    /// <param name="failure">The failure that caused it, which also covers the uncaught failures of parallel calls; null covers every failure so far.</param>
    public void Missing(string what, EffectFailure? failure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(what);
        RunningCheck.ThrowIfInside();
        Session.Failures.Miss(what, failure);
    }

    /// <inheritdoc cref="AgentOptions.ChosenNestedValidation"/>
    internal bool? ChosenNestedValidation { get; init; }

    /// <inheritdoc cref="AgentOptions.ValidateNestedInput"/>
    internal bool ValidatesNestedInput => ChosenNestedValidation ?? DefaultsOfStep.ValidateNestedInput;

    internal ReleaseDefaults DefaultsOfStep => SessionIfAny?.Defaults ?? ProgramDefaults.Of(ServicesIfAny);

    /// <summary>An inline agent has no session, and can still ask a question.</summary>
    internal virtual EffectSession? SessionIfAny => Effects;

    /// <summary>As <see cref="EffectSession.WarnOrRefuse"/>. An inline agent has no journal, so its run is not marked.</summary>
    internal void WarnOrRefuse(CheckProblem problem)
    {
        if (SessionIfAny is { } session)
        {
            session.WarnOrRefuse(problem);
        }
        else
        {
            var isRefused = problem.IsRefused(StrictChecks.AreOn(ServicesIfAny), DefaultsOfStep);
            Logger.CheckFailed(isRefused ? throw new PermanentFailure(problem.Text, Contracts.ReasonCode.ContractInvalid) : problem.Text);
        }
    }

    internal Suspension Suspension =>
        SessionIfAny?.Suspension ?? LazyInitializer.EnsureInitialized(ref field, () => new Suspension(TimeProvider.System));

    private StepQuestions? questions;

    internal StepQuestions Questions =>
        LazyInitializer.EnsureInitialized(
            ref questions,
            () => new StepQuestions(answers, SessionIfAny?.Policy.QuestionIds ?? new QuestionIds(journal: null), Suspension, SessionIfAny)
        );

    /// <summary>Connects the published text, the shared records and the conversation to the step's history.</summary>
    internal void UseHistory(EffectSession session)
    {
        questions = null;
        SharedRecords.Scheduler = session.Scheduler;
        session.Scheduler.Feed = Append;
        TrustCaller(session);
        conversation = TurnStart is null ? null : new ConversationContext(TurnStart, session);
    }

    /// <summary>Executes the agent.</summary>
    internal Task<T> RunAsync<T>(Func<Task<T>> agent)
    {
        SessionIfAny?.Unrecorded.ThrowIfStateIsLost();
        return SessionIfAny is { } effects ? InScopeAsync(effects) : agent();

        async Task<T> InScopeAsync(EffectSession session)
        {
            var result = await session.Scheduler.Root.RunAsync(agent);
            if (session is { Settings.Command: ExecuteCommand, Suspension.IsRaised: false })
            {
                session.Failures.Returned(function: null);
            }

            return result;
        }
    }

    /// <summary>Holds the step if its output or an event has a value that a kept model answer was not about.</summary>
    internal void CheckResult(JsonElement output)
    {
        if (
            SessionIfAny is { ChangedPrompts: { } prompts, Suspension.IsRaised: false } session
            && prompts.ObjectionToResult(() => new StepResult(output, Events, State: null).ToNode()) is { } objection
        )
        {
            throw session.Suspension.Raise(objection.ToSignal(session.Scheduler.Settings));
        }
    }

    internal ChildRuns? Calls { get; init; }

    internal EffectSession? Effects { get; init; }

    internal EffectSession Session =>
        SessionIfAny
        ?? throw new InvalidOperationException(
            $"Agent type '{AgentType}' is registered as Inline: it runs inside a database transaction and cannot make external calls. Remove AgentOptions.Inline."
        );

    private static readonly IReadOnlyDictionary<string, JsonElement> NoAnswers = new Dictionary<string, JsonElement>(
        0,
        StringComparer.Ordinal
    );
}
