using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers;

// Child runs.
public abstract partial class AgentContext
{
#pragma warning disable RS0026 // The overloads differ in a required parameter.
    /// <summary>
    /// Starts a child run and waits durably for it to end. The step is suspended: it releases its slot, uses up no attempt, and restarts from its
    /// first line when the child run ends. This call then returns at once. Child runs that are awaited together run in parallel.
    /// </summary>
    /// <param name="name">Identifies the child run within the step: 1 to 100 characters without spaces. Each child run needs its own.</param>
    /// <param name="plan">The child run's plan. It ends by the parent's deadline, and is cancelled if the step fails or is cancelled.</param>
    /// <param name="cancellationToken">Stops waiting; the child run goes on.</param>
    /// <returns>The completed child run.</returns>
    /// <exception cref="RunFailure">The child run did not complete.</exception>
    /// <exception cref="ArgumentException">The plan or the name is invalid.</exception>
    public Task<RunInfo> CallAsync(string name, RunPlan plan, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return CallChildAsync(name, plan, identity: OmittedInput.RemovedFrom(plan), cancellationToken);
    }

    private Task<RunInfo> CallChildAsync(
        string name,
        RunPlan plan,
        object identity,
        CancellationToken cancellationToken,
        bool checksCompensation = false,
        bool isVote = false
    )
    {
        if (string.IsNullOrEmpty(name) || name.Length > 100 || name.Any(c => c is <= ' ' or > '~'))
        {
            throw new ArgumentException("A child run's name must be 1 to 100 printable ASCII characters without spaces.", nameof(name));
        }

        PlanBuilder.ReportLosses(plan, WarnOrRefuse);
        if (SessionIfAny is { } session)
        {
            session.Policy.CallingChild(name);
            session.Children.Calling(name, isVote);
            if (session.Scheduler.Current.TimeLimit.CanBeCanceled)
            {
                limitedChildren[name] = plan;
            }

            var isOnce = isVote || PlanBuilder.IsOnce(plan);
            var request = new Request(RequestKind.ChildRun, name, ArgumentHash.Of(identity, session.Defaults.SortsSets))
            {
                IsKeyed = true,
                MayBeRepeat = session.Repeated.MayBeRepeat(isOnce),
                Content = () => ContentOf(plan),
            };
            session.NoteCleanUp();
            return session.ScheduleAsync(
                request,
                allocate: null,
                call => AwaitChildAsync(call, plan, checksCompensation, isOnce, isVote),
                session.Repeated.Placed,
                cancellationToken
            );
        }

        return StartAsync(name, plan, cancellationToken);
    }

    /// <summary>
    /// Starts a child run of one step and returns that step's output. It waits as <see cref="CallAsync(string, RunPlan, CancellationToken)"/> does.
    /// </summary>
    /// <typeparam name="T">The output. Members that it does not declare are ignored.</typeparam>
    /// <param name="name">Names the child run within the step: 1 to 100 characters without spaces.</param>
    /// <param name="agentType">The agent type that executes the step. It is also the name of the plan and the id of the step.</param>
    /// <param name="input">The step's input, an object.</param>
    /// <param name="cancellationToken">Stops waiting; the child run goes on.</param>
    /// <exception cref="RunFailure">The child run did not complete.</exception>
    /// <exception cref="PermanentFailure">Its output does not fit <typeparamref name="T"/>.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<T> CallAsync<T>(string name, string agentType, object? input, CancellationToken cancellationToken = default) =>
        OutputAsync<T>(
            name,
            CallChildAsync(
                name,
                Plan.Named(agentType).Step(agentType, agentType, input).Build(),
                new { agentType, input },
                cancellationToken
            )
        );

    /// <summary>
    /// Calls an agent by its contract, as a child run that inherits this run's deadline, and returns its output. It waits as
    /// <see cref="CallAsync(string, RunPlan, CancellationToken)"/> does. If the child's result is degraded, so is this step's.
    /// </summary>
    /// <param name="name">Names the child run within the step: 1 to 100 characters without spaces.</param>
    /// <param name="agent">The agent's contract.</param>
    /// <param name="input">The agent's input.</param>
    /// <param name="cancellationToken">Stops waiting; the child run goes on.</param>
    /// <exception cref="RunFailure">The child run did not complete.</exception>
    /// <exception cref="PermanentFailure">Its output does not fit <typeparamref name="TOutput"/>.</exception>
    public Task<TOutput> CallAsync<TInput, TOutput>(
        string name,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        CancellationToken cancellationToken = default
    ) => CallAsync(name, agent, input, plan: null, cancellationToken);

    /// <inheritdoc cref="CallAsync{TInput, TOutput}(string, AgentContract{TInput, TOutput}, TInput, CancellationToken)"/>
    /// <param name="name">Names the child run within the step: 1 to 100 characters without spaces.</param>
    /// <param name="agent">The agent's contract.</param>
    /// <param name="input">The agent's input.</param>
    /// <param name="plan">
    /// Sets the child run's compensation, decision, locks or limits: <c>plan => plan.Locks("account/{/id}")</c>. A child run that has started keeps its settings.
    /// </param>
    /// <param name="cancellationToken">Stops waiting; the child run goes on.</param>
    /// <exception cref="ArgumentException">The plan cannot run, or <paramref name="plan"/> adds a step.</exception>
    public Task<TOutput> CallAsync<TInput, TOutput>(
        string name,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        Action<PlanBuilder>? plan,
        CancellationToken cancellationToken = default
    )
    {
        var hasChosen = false;
        var built = PlanBuilder.OneStep(
            agent,
            input,
            builder =>
            {
                plan?.Invoke(builder);
                hasChosen = builder.HasChosenCompensation;
            }
        );
        var checksCompensation = !hasChosen || built.Steps[0].Compensation is not null;
        // Version 1 has the identity of a call by name, so that waiting steps survive the conversion of such a call. The plan's settings
        // are no part of the identity, so a deployment may change them.
        var contract = agent.Name == $"{agent.AgentType}.v1" ? null : agent.Name;
        var identity = new
        {
            agentType = agent.AgentType,
            input,
            contract,
        };
        return TypedOutputAsync<TOutput>(name, CallChildAsync(name, built, identity, cancellationToken, checksCompensation));
    }

    private static JsonNode? ContentOf(RunPlan plan) =>
        plan.Steps is [{ Input: { } input }] ? Divergence.NodeOf(input) : JsonSerializer.SerializeToNode(plan, ContractJson.Options);

    private async Task<T> TypedOutputAsync<T>(string name, Task<RunInfo> child)
    {
        var run = await child;
        Session.Failures.Inherit(name, run.Missing);
        // The contract's output type may be nullable.
        return default(T) is null && run.Outputs.Values.SingleOrDefault().ValueKind == JsonValueKind.Null
            ? default!
            : await OutputAsync<T>(name, child);
    }

    private async Task<RunInfo> AwaitChildAsync(PendingCall call, RunPlan plan, bool checksCompensation, bool isOnce, bool isVote)
    {
        var (name, scheduler) = (call.Request.Name, Session.Scheduler);
        call.IsVote = isVote;
        lock (scheduler.Gate)
        {
            if (
                !scheduler.Settings.IsOffline
                && scheduler.History.Named(RequestKind.ChildRun, name).First(first => !first.IsWithdrawn).Request.Hash != call.Request.Hash
            )
            {
                throw new PermanentFailure(
                    $"This step has called '{name}' before, with another plan. Use another name for other work.",
                    ReasonCode.IdempotencyConflict
                );
            }
        }

        if (!call.IsKnown && call.Token.IsCancellationRequested && Session.Defaults.GuardsChildRuns && IsFirstRequest(call))
        {
            call.Value = UnsettledChildren.Write([]);
            call.Token.ThrowIfCancellationRequested();
        }

        try
        {
            var run = await StartAsync(name, plan, call.Token);
            call.At = run.EndedAt;
            Session.Repeated.ReceivedChild(call, isOnce);
            Session.ChangedPrompts?.Values.NoteResult(run.Outputs.Values);
            Session.NoteTurnChildRun(name, plan, run);
            if (!isVote && !call.Entry.Limits.IsEmpty && Session.Defaults.GuardsChildRuns)
            {
                // They stop the next act if the limit passes later, because the code that handles it cannot tell how far its block has come.
                await StandingActsAsync(call, run);
            }

            if (checksCompensation && call.Recorded is null)
            {
                await WarnOfCompensationAsync(name, plan.Steps[0], call.Token);
            }

            return run.ReadBy(ClientChecks.Default, Session.WarnOrRefuse);
        }
        catch (RunFailure failure)
        {
            if (failure.Run.NotCompensated.Count > 0)
            {
                Session.Warn(
                    $"The child run '{name}' has not undone all of its work. Repair the cause, and run `coordination runs undo {failure.Run.RunId}`."
                );
            }

            call.At = failure.Run.EndedAt;
            Session.NoteTurnChildRun(name, plan, failure.Run);
            Session.Repeated.ReceivedChild(call, isOnce);
            var acts = isVote ? [] : await StandingActsAsync(call, failure.Run);
            if (acts.Count > 0 && Session.Defaults.GuardsChildRuns)
            {
                throw new RunFailure(name, failure.Run with { StandingActs = acts });
            }

            throw;
        }
        catch (OperationCanceledException) when (isVote)
        {
            call.Value = UnsettledChildren.Write([]);
            throw;
        }
    }

    private bool IsFirstRequest(PendingCall call)
    {
        lock (Session.Scheduler.Gate)
        {
            return Session.Scheduler.History.Named(RequestKind.ChildRun, call.Request.Name)[0] == call.Entry;
        }
    }

    /// <summary>Warns if a completed child run and its agent disagree about compensation. The child runs of a compensation are never compensated.</summary>
    private async Task WarnOfCompensationAsync(string name, PlanStep step, CancellationToken cancellationToken)
    {
        if (Calls is null || Session.Settings.Command.Compensating || ServicesIfAny?.GetService<CompensatingAgents>() is not { } registry)
        {
            return;
        }

        var agentType = step.Compensation?.AgentType ?? step.AgentType;
        var (compensates, option) = (await registry.CompensatesAsync(agentType, cancellationToken), CompensateOption);
        if (compensates is true && step.Compensation is null)
        {
            Session.Warn(
                $"The agent '{agentType}' can undo its work, but the child run '{name}' stands if this run does not complete. "
                    + $"Call it with {option.On}, or with {option.Off} if that is intended."
            );
        }
        else if (compensates is false && step.Compensation is not null)
        {
            Session.Warn($"The child run '{name}' is called with {option.On}, but the agent '{agentType}' declares no way to undo it.");
        }
    }

    /// <summary>How the agent's language asks for a child run's compensation, and declines it.</summary>
    internal (string On, string Off) CompensateOption { get; set; } = ("plan => plan.Compensate()", "plan.Compensate(false)");

    /// <summary>Submits a run that the step does not wait for, once.</summary>
    internal virtual Task<Guid> SubmitAsync(RunPlan plan, SubmitOptions options, CancellationToken cancellationToken) =>
        ServicesIfAny?.GetService<RunClient>()?.SubmitAsync(plan, options, cancellationToken)
        ?? throw new NotSupportedException("This context cannot submit runs.");

    private async Task<T> OutputAsync<T>(string name, Task<RunInfo> child)
    {
        var run = await child;
        var output =
            run.Outputs.Count == 1
                ? run.Outputs.Values.First()
                : throw EffectScope.Nested(new PermanentFailure($"Child run '{name}' has no single output.", ReasonCode.ContractInvalid));
        if (!AgentValue.TryRead<T>(output, $"runs.{name}", ReadRules.Tolerant, out var value, out var problem))
        {
            throw EffectScope.Nested(problem!);
        }

        if (MemberMatch.Renaming(output, typeof(T)) is { } notice)
        {
            Session.WarnOrRefuse($"The output of a child run may be misread. {notice}");
        }

        return value!;
    }

#pragma warning restore RS0026

    private protected virtual Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        var calls =
            Calls
            ?? throw new InvalidOperationException(
                $"Agent type '{AgentType}' cannot start child runs here: a vote cannot wait, and an Inline agent runs inside a database transaction."
            );
        return Session.SuspendableAsync(() => calls.CallAsync(name, plan, Session.Scheduler, cancellationToken));
    }
}
