using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>What an agent knows about the attempt it carries out. In tests use <see cref="TestAgentContext"/>.</summary>
public abstract partial class AgentContext
{
    private protected AgentContext() { }

    /// <summary>The run the step belongs to.</summary>
    public required Guid RunId { get; init; }

    /// <summary>The step's id in the plan.</summary>
    public required string StepId { get; init; }

    /// <summary>Which try of the step this is, from 1.</summary>
    public required int Attempt { get; init; }

    /// <summary>The name the agent is registered under.</summary>
    public required string AgentType { get; init; }

    /// <summary>Whose work it is; <c>default</c> where there is only one tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>When this attempt runs out of time, by the database clock; null without a limit.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>Carries run, step and attempt as scope.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>Answers to the step's questions, by question id.</summary>
    public IReadOnlyDictionary<string, JsonElement> Answers { get; init; } = NoAnswers;

    /// <summary>
    /// The decision of the ballot the plan put before this step; null where it put none. Hand it to the effect it allows, whose arguments must be the step's input.
    /// </summary>
    public DecisionToken? Decision { get; init; }

    /// <summary>
    /// The idempotency key of one outside action of this step: the same in every attempt and after every resume, in any process.
    /// </summary>
    /// <param name="tool">What is done, for example <c>refund</c>.</param>
    /// <param name="scope">
    /// What tells several uses of the tool within the step apart: order id, amount in cents. Only facts; free text a model words anew each time
    /// would make a new key.
    /// </param>
    /// <returns>52 characters of <c>A-Z 2-7</c>.</returns>
    public string EffectKey(string tool, params ReadOnlySpan<string> scope) => Workers.EffectKey.Of(Tenant, RunId, StepId, tool, scope);

    /// <summary>
    /// Tells the run how far the work is, for people to see. An attempt sends at most one report a second. Of the reports in between it sends the
    /// newest, when the second is over or before the attempt ends.
    /// </summary>
    /// <param name="percent">0 to 100; null when unknown.</param>
    /// <param name="note">Up to 500 characters; longer ones are cut.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public abstract Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default);

    /// <summary>The same as <see cref="AskPerson{T}"/>.</summary>
    /// <inheritdoc cref="AskPerson{T}"/>
    public T Ask<T>(string questionId, string question, TimeSpan? openFor = null) => AskPerson<T>(questionId, question, openFor);

    /// <summary>
    /// Returns a person's answer to a question. Without one it suspends the attempt with <see cref="InputRequiredException"/>, and the step waits durably
    /// without a slot. When the answer arrives, a new attempt starts from the agent's first line and this call returns it. An answer that does not fit
    /// <typeparamref name="T"/> is refused, and the question stays open.
    /// </summary>
    /// <param name="questionId">
    /// Names the question within the step, 1 to 100 characters. A later use of the id in the same attempt with another text is a new question, <c>id#2</c>.
    /// </param>
    /// <param name="question">For a person or agent to read, 1 to 32,000 characters.</param>
    /// <param name="openFor">How long the question stays open; null: until the run's deadline.</param>
    /// <exception cref="InputRequiredException">There is no answer yet. Catching it changes nothing: the attempt is suspended.</exception>
    /// <exception cref="PermanentFailure">The question is too long.</exception>
    public T AskPerson<T>(string questionId, string question, TimeSpan? openFor = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(questionId);
        ArgumentException.ThrowIfNullOrWhiteSpace(question);
        if (questionId.StartsWith(Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"Ids that begin with '{Contracts.V1.InputRequired.EffectQuestion}' are reserved for questions about effects in doubt. Use another id.",
                nameof(questionId)
            );
        }

        if (questionId == Contracts.V1.InputRequired.MoreRunsQuestion)
        {
            throw new ArgumentException(
                $"The id '{questionId}' is reserved for approving more child runs. Use another id.",
                nameof(questionId)
            );
        }

        return Questions.Ask<T>(questionId, question, openFor);
    }

    /// <summary>
    /// Takes an outside action, once: whatever crashes, is retried or asked for again, the effect is made as often as its class allows and its first result is
    /// returned every time. The intent is stored before the call and the outcome after it.
    /// </summary>
    /// <param name="tool">What is done; one use of it per step. With a <see cref="EffectTool"/> there may be several, told apart by its scope.</param>
    /// <param name="effectClass">What may be done when its end is not known.</param>
    /// <param name="args">What it is done with, as an object; the same effect asked for with other arguments is refused.</param>
    /// <param name="call">Makes the call, with its idempotency key and the token that stops it together with the attempt: pass it to the target where the class is <see cref="EffectClass.Keyed"/>.</param>
    /// <exception cref="EffectFailure">It did not succeed, after everything that may be tried.</exception>
    /// <exception cref="InputRequiredException">Whether it happened is not known and a person has to say so. Let it pass.</exception>
    public Task<T> Effect<T>(string tool, EffectClass effectClass, object? args, Func<string, CancellationToken, Task<T>> call) =>
        Effect(new EffectTool(tool, effectClass), args, call, probe: null);

    /// <inheritdoc cref="Effect{T}(string, EffectClass, object?, Func{string, CancellationToken, Task{T}})"/>
    /// <param name="tool">What is done, declared once.</param>
    /// <param name="args">What it is done with, as an object with the members the tool's scope names.</param>
    /// <param name="call">Makes the call, with its idempotency key.</param>
    /// <param name="probe">Asks the target whether the effect with this key happened; needed for <see cref="EffectClass.Probed"/>.</param>
    /// <param name="decision">The decision that allows it; needed for a tool with a <see cref="EffectTool.Tier"/>, used up by the first call. Without one that fits the effect is refused with ADMISSION_DENIED.</param>
    public Task<T> Effect<T>(
        EffectTool tool,
        object? args,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe = null,
        DecisionToken? decision = null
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
            : Session.PerformAsync(Session.Intent(tool, args, decision), call, probe, notes: null);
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
    /// Reads something outside. Repeated freely when it fails; once it has succeeded, its answer is kept and later attempts of the step see the same one.
    /// </summary>
    /// <param name="name">What is read.</param>
    /// <param name="args">Which; every different one is a read of its own.</param>
    /// <param name="call">Reads.</param>
    /// <exception cref="EffectFailure">It did not succeed, after everything that may be tried.</exception>
    public Task<T> Read<T>(string name, object? args, Func<CancellationToken, Task<T>> call) =>
        Read(new EffectTool(name, EffectClass.Pure), args, call);

    /// <inheritdoc cref="Read{T}(string, object?, Func{CancellationToken, Task{T}})"/>
    /// <param name="tool">What is read, and how often a call of it may fail (<see cref="EffectTool.MostCalls"/>) and how long it may take. Its class is <see cref="EffectClass.Pure"/>.</param>
    /// <param name="args">Which; every different one is a read of its own.</param>
    /// <param name="call">Reads.</param>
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

    /// <summary>The time, the same one in every attempt of the step.</summary>
    public DateTimeOffset Now() => Session.Values.Now();

    /// <summary>A new id, the same one in every attempt of the step.</summary>
    public Guid NewId() => Session.Values.NewId();

    /// <summary>A random number from 0 up to 1, the same one in every attempt of the step.</summary>
    public double NextRandom() => Session.Values.NextRandom();

    /// <summary>
    /// Saves a value, for example how far a long piece of work is: a later attempt of the step finds it by <see cref="Kept{T}"/>. The last one of a name counts.
    /// </summary>
    /// <param name="name">Names the value within the step: 1 to 100 characters.</param>
    /// <param name="value">Up to 64 KB as JSON.</param>
    /// <exception cref="ArgumentException">The name or the value is too long.</exception>
    public Task KeepAsync<T>(string name, T value) => Session.Kept.KeepAsync(name, value);

    /// <summary>What this step has kept under a name; <paramref name="otherwise"/> when it has kept nothing.</summary>
    public T Kept<T>(string name, T otherwise) => Session.Kept.Find(name, otherwise);

    /// <summary>
    /// Says that the step's result lacks something. Needed after a caught <see cref="EffectFailure"/>: a step that returns as if nothing were missing fails instead.
    /// </summary>
    /// <param name="what">For a person to read, up to 500 characters.</param>
    /// <param name="failure">Why; null: every failure so far.</param>
    public void Missing(string what, EffectFailure? failure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(what);
        Session.Failures.Miss(what, failure);
    }

#pragma warning disable RS0026 // The two overloads differ in their second parameter, which is required.
    /// <summary>
    /// Calls a run and waits for its end, durably: the step gives its place back, uses up no attempt, and begins again from its first line when the run is over; then this call
    /// returns at once. Several that are awaited together run side by side.
    /// </summary>
    /// <param name="name">Names the run within the step, so that it is called once: 1 to 100 characters without spaces. The same name with another plan is refused.</param>
    /// <param name="plan">What to do. It has no more time than this step's run, and is stopped with the step.</param>
    /// <param name="cancellationToken">Stops waiting; the run goes on.</param>
    /// <returns>The run, completed.</returns>
    /// <exception cref="RunFailure">It ended in another way.</exception>
    /// <exception cref="ArgumentException">The plan cannot run.</exception>
    public Task<RunInfo> CallAsync(string name, RunPlan plan, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        if (string.IsNullOrEmpty(name) || name.Length > 100 || name.Any(c => c is <= ' ' or > '~'))
        {
            throw new ArgumentException("A child run's name must be 1 to 100 printable ASCII characters without spaces.", nameof(name));
        }

        SessionIfAny?.Values.Calling(Digest.Of(name));
        return StartAsync(name, plan, cancellationToken);
    }

    /// <summary>
    /// Starts a child run of one step and returns that step's output. It waits as <see cref="CallAsync(string, RunPlan, CancellationToken)"/> does.
    /// </summary>
    /// <typeparam name="T">The output. Members that it does not declare are ignored.</typeparam>
    /// <param name="name">Names the child run within the step: 1 to 100 characters without spaces.</param>
    /// <param name="agentType">The agent type that carries out the step. It is also the name of the plan and the id of the step.</param>
    /// <param name="input">The step's input, an object.</param>
    /// <param name="cancellationToken">Stops waiting; the child run goes on.</param>
    /// <exception cref="RunFailure">The child run did not complete.</exception>
    /// <exception cref="PermanentFailure">Its output does not fit <typeparamref name="T"/>.</exception>
    public Task<T> CallAsync<T>(string name, string agentType, object? input, CancellationToken cancellationToken = default) =>
        OutputAsync<T>(name, CallAsync(name, Plan.Named(agentType).Step(agentType, agentType, input).Build(), cancellationToken));

    private static async Task<T> OutputAsync<T>(string name, Task<RunInfo> child)
    {
        var run = await child;
        return run.Outputs.Count != 1 ? throw new PermanentFailure($"Child run '{name}' has no single output.", ReasonCode.ContractInvalid)
            : AgentValue.TryRead<T>(run.Outputs.Values.First(), $"runs.{name}", ReadRules.Tolerant, out var value, out var problem) ? value!
            : throw problem!;
    }

#pragma warning restore RS0026

    private protected virtual Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        var calls =
            Calls
            ?? throw new InvalidOperationException(
                $"Agent type '{AgentType}' cannot start child runs here: a vote cannot wait, and an Inline agent runs inside a database transaction."
            );
        return Session.SuspendableAsync(() => calls.CallAsync(name, plan, cancellationToken));
    }

    /// <inheritdoc cref="AgentOptions.ValidateNestedInput"/>
    internal bool ValidatesNestedInput { get; init; }

    /// <summary>An inline agent has no session, and can still ask a question.</summary>
    internal virtual EffectSession? SessionIfAny => Effects;

    internal Suspension Suspension =>
        SessionIfAny?.Suspension ?? LazyInitializer.EnsureInitialized(ref field, () => new Suspension(TimeProvider.System));

    internal StepQuestions Questions =>
        LazyInitializer.EnsureInitialized(
            ref field,
            () => new StepQuestions(Answers, SessionIfAny?.QuestionIds ?? new QuestionIds(journal: null), Suspension)
        );

    internal StepCalls? Calls { get; init; }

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
