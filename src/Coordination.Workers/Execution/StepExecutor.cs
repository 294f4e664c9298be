using Coordination.Contracts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Runs an agent once and says how it ended; never throws. Knows nothing of claims.</summary>
internal sealed class StepExecutor(IServiceScopeFactory scopes, RunClient runs, BodyStore bodies, ILoggerFactory loggers)
{
    /// <param name="agent">Who does it.</param>
    /// <param name="order">What to do.</param>
    /// <param name="envelope">Of the message that asked.</param>
    /// <param name="now">The database clock a moment ago.</param>
    /// <param name="progress">Sends progress reports; null drops them.</param>
    /// <param name="effects">Its effects; null for an inline agent, which has none.</param>
    /// <param name="cause">Why <paramref name="stop"/> fired.</param>
    /// <param name="stop">Asks the agent to stop.</param>
    public async Task<AttemptOutcome> ExecuteAsync(
        AgentRegistration agent,
        StepOrder order,
        Envelope envelope,
        DateTimeOffset now,
        Func<int?, string?, CancellationToken, Task>? progress,
        EffectSession? effects,
        Func<StopCause> cause,
        CancellationToken stop
    )
    {
        if (Needs.Of(order, agent) is { } needs)
        {
            return new AttemptOutcome.Suspend(needs);
        }

        var (logger, step) = (loggers.CreateLogger($"Coordination.Agents.{agent.Type}"), order as CarryOutOrder);
        if (Refusal(agent, order, envelope, now) is { } refusal)
        {
            return new AttemptOutcome.Reply(Fail(logger, agent, order, refusal, null));
        }

        // A vote belongs to no step of a run.
        CurrentStep.Value = order is VoteOrder ? null : new StepCaller(order.RunId, order.StepId, agent.Type, envelope);
        var context = new StepContext(progress)
        {
            Calls =
                effects is null || CurrentStep.Value is not { } caller
                    ? null
                    : new StepCalls(runs, caller, Calls(agent, order, effects, stop), effects.Suspension),
            RunId = order.RunId,
            StepId = order.StepId,
            Attempt = order.Attempt,
            AgentType = agent.Type,
            Tenant = envelope.Tenant,
            Deadline = now + Limit(order, envelope, now),
            Logger = logger,
            Effects = effects,
            Decision = step?.Decision,
            ValidatesNestedInput = agent.Options.ValidateNestedInput,
            Answers = step?.Answers ?? CarryOutOrder.NoAnswers,
        };
        try
        {
            TargetWishes.Begin();
            order = await WholeAsync(order, stop);
            if (effects is { MayHaveHistory: true })
            {
                await effects.ResumeAsync(stop);
            }

            await using var scope = scopes.CreateAsyncScope();
            return new AttemptOutcome.Reply(await FollowAsync(agent, order, context, effects, scope.ServiceProvider, stop));
        }
        catch (Exception signal) when (Suspended(order, signal, cause()) is { } suspended)
        {
            return suspended;
        }
        catch (Exception exception)
        {
            return cause() switch
            {
                StopCause.LeaseLost => new AttemptOutcome.Fenced(),
                StopCause.Shutdown => new AttemptOutcome.Release(),
                StopCause.CancelRequested => Failed(Cancelled, null),
                StopCause.TimedOut => Failed(TimedOut, null),
                StopCause.None when effects?.BackoffAfter(exception, agent.Options) is { } backoff => new AttemptOutcome.Suspend(backoff),
                _ => Failed(Classify(exception), exception),
            };
        }

        AttemptOutcome Failed(Verdict verdict, Exception? error) =>
            new AttemptOutcome.Reply(Fail(logger, agent, order, Doubtful(verdict, effects), error));

        // If the plan names no contract and this agent cannot read the input, the run tries a worker of another contract.
        Verdict Classify(Exception error) =>
            FailureClassifier.Classify(error, agent.Options) with
            {
                Unread =
                    step is not null && BodyContract.Planned(step.Contract) is null && error is PermanentFailure { IsUnread: true }
                        ? agent.Contract
                        : null,
            };
    }

    /// <summary>How a signal suspends the attempt; null if it does not, for example because a vote cannot ask a question.</summary>
    public static AttemptOutcome? Suspended(StepOrder order, Exception signal, StopCause cause) =>
        (signal, cause) switch
        {
            (InputRequiredException question, _) when order is CarryOutOrder => new AttemptOutcome.Reply(StepAnswer.Asks(order, question)),
            // A worker that cannot read the journal must not answer for the step, even if the attempt was stopped meanwhile.
            (SuspendSignal { Wait: Wait.CompatibleWorker needs }, _) => new AttemptOutcome.Suspend(needs),
            (SuspendSignal suspended, StopCause.None or StopCause.Suspended) => new AttemptOutcome.Suspend(suspended.Wait),
            _ => null,
        };

    /// <summary>With what was too large for its message.</summary>
    private async Task<StepOrder> WholeAsync(StepOrder order, CancellationToken stop) =>
        order switch
        {
            CarryOutOrder step when BodyReference.IsIn(step.Input) => step with
            {
                Input = await bodies.Reader.WholeAsync(order.RunId, step.Input, "input", stop),
            },
            UndoOrder undo when BodyReference.IsIn(undo.Input) || BodyReference.IsIn(undo.Output) => undo with
            {
                Input = await bodies.Reader.WholeAsync(order.RunId, undo.Input, "input", stop),
                Output = undo.Output is { } output ? await bodies.Reader.WholeAsync(order.RunId, output, "output", stop) : null,
            },
            _ => order,
        };

    private static CallSettings Calls(AgentRegistration agent, StepOrder order, EffectSession effects, CancellationToken stop) =>
        new()
        {
            Undoes = order.Compensating,
            MayHaveHistory = effects.MayHaveHistory,
            InPlace = () => agent.Options.WaitInPlace ?? (agent.Slots.Free > 0 ? InPlace : TimeSpan.Zero),
            Answers = (order as CarryOutOrder)?.Answers ?? CarryOutOrder.NoAnswers,
            Stop = stop,
        };

    /// <summary>Going back and coming again costs less than that.</summary>
    private static readonly TimeSpan InPlace = TimeSpan.FromSeconds(1);

    private static async Task<StepAnswer> FollowAsync(
        AgentRegistration agent,
        StepOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        StepAnswer answer;
        try
        {
            answer = order switch
            {
                CarryOutOrder step => await CarryOutAsync(agent, step, context, effects, services, stop),
                UndoOrder undo => await UndoAsync(agent, undo, context, services, stop),
                VoteOrder vote => await VoteAsync(agent, vote, context, effects, services, stop),
                _ => throw new ArgumentOutOfRangeException(nameof(order)),
            };
        }
        catch (Exception error)
        {
            if (context.Suspension.Signal is null && !stop.IsCancellationRequested)
            {
                effects?.Fallbacks.Revoke(error);
            }

            await EndAsync(context, effects);
            throw;
        }

        await EndAsync(context, effects);
        // A step that has caught a failure and has not said what its result lacks did not succeed.
        if (effects?.Failures.Concealed is not { } failure)
        {
            return answer;
        }

        effects.Fallbacks.Revoke(failure);
        await effects.FlushAsync();
        throw failure;
    }

    /// <summary>Waits for the effects in flight. A suspension then replaces whatever the agent returned or threw.</summary>
    private static async Task EndAsync(StepContext context, EffectSession? effects)
    {
        context.Suspension.AgentReturned();
        if (effects is not null)
        {
            await effects.EndAsync();
        }

        if (context.Suspension.Signal is { } signal)
        {
            throw signal;
        }
    }

    private static async Task<StepAnswer> CarryOutAsync(
        AgentRegistration agent,
        CarryOutOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var output = await agent.Adapter.ExecuteAsync(services, order.Input, context, stop);
        var answer = StepAnswer.Completed(order, output, effects?.Failures.Missing, effects?.Forgotten);
        // By the rules of whoever receives it: refused there, the run would wait for an answer that has been given.
        return BodyLimits.Check(answer.Message) is [var problem, ..]
            ? throw new PermanentFailure($"The agent's result is not valid: {problem.Message}", ReasonCode.ContractInvalid)
            : answer.Light();
    }

    private static async Task<StepAnswer> UndoAsync(
        AgentRegistration agent,
        UndoOrder order,
        StepContext context,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        await agent.Adapter.CompensateAsync(services, order.Input, order.Output ?? default, context, stop);
        return StepAnswer.Compensated(order);
    }

    private static async Task<StepAnswer> VoteAsync(
        AgentRegistration agent,
        VoteOrder order,
        StepContext context,
        EffectSession? effects,
        IServiceProvider services,
        CancellationToken stop
    )
    {
        var vote = await Votes.AskAsync(agent, order, services, context, stop);
        if (!vote.Chooses)
        {
            // It claims nothing that a failure it has caught could make wrong.
            effects?.Failures.Excuse();
        }

        return StepAnswer.Voted(agent, order, vote.Lacking(effects?.Failures.Missing ?? []));
    }

    /// <summary>The run must know that something outside may have been done: it decides by it what is undone.</summary>
    public static Verdict Doubtful(Verdict verdict, EffectSession? effects) =>
        effects is { HasDoubt: true }
            ? verdict with
            {
                Reason = ReasonCode.InDoubt,
                Detail = verdict.Detail ?? "An effect was interrupted, and its outcome is unknown.",
            }
            : verdict;

    /// <summary>The attempt was stopped because it was asked to.</summary>
    public static readonly Verdict Cancelled = new(FailureClass.Cancelled, ReasonCode.Cancelled);

    /// <summary>The attempt took longer than its timeout or the run's deadline.</summary>
    public static readonly Verdict TimedOut = new(FailureClass.Timeout, ReasonCode.DeadlineExceeded);

    /// <summary>Time the attempt may take: its timeout, or less when the deadline comes first.</summary>
    public static TimeSpan Limit(StepOrder order, Envelope envelope, DateTimeOffset now)
    {
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(order.TimeoutMs, 1, (long)TimeSpan.FromDays(24).TotalMilliseconds));
        return envelope.Deadline is { } deadline && deadline - now < timeout ? deadline - now : timeout;
    }

    /// <summary>
    /// Logs a failure under a new incident id, the only trace of it that travels. Votes are sealed until the ballot closes and an exception's text may tell what the voter was
    /// about to choose: of a voter's failure the place is logged and not the words.
    /// </summary>
    public static StepAnswer Fail(ILogger logger, AgentRegistration agent, StepOrder order, Verdict verdict, Exception? exception)
    {
        var incident = Guid.CreateVersion7().ToString("N");
        if (order is VoteOrder vote)
        {
            logger.VoteFailed(
                agent.Type,
                order.RunId,
                vote.Round,
                verdict.Class,
                verdict.Reason,
                exception is null ? verdict.Detail : PlaceOf(exception),
                incident
            );
            return StepAnswer.Abstained(agent, vote, verdict, incident);
        }

        logger.StepFailed(
            exception,
            agent.Type,
            order.StepId,
            order.RunId,
            order.Attempt,
            verdict.Class,
            verdict.Reason,
            verdict.Detail,
            incident
        );
        return StepAnswer.Failed(order, verdict, incident);
    }

    private static string PlaceOf(Exception exception)
    {
        var cause = exception.GetBaseException();
        return $"{exception.GetType().Name}{(ReferenceEquals(cause, exception) ? "" : $" by {cause.GetType().Name}")}{Environment.NewLine}{cause.StackTrace}";
    }

    private static Verdict? Refusal(AgentRegistration agent, StepOrder order, Envelope envelope, DateTimeOffset now)
    {
        if (envelope.Deadline is { } deadline && deadline <= now)
        {
            return new Verdict(FailureClass.Permanent, ReasonCode.Expired, "The deadline had passed before the agent could start.");
        }

        if (!string.Equals(order.AgentType, agent.Type, StringComparison.Ordinal))
        {
            return new Verdict(
                FailureClass.Permanent,
                ReasonCode.ContractInvalid,
                $"The command is for another agent type, but was delivered to '{agent.Type}'."
            );
        }

        if (order is VoteOrder && !agent.Votes)
        {
            return new Verdict(
                FailureClass.Permanent,
                ReasonCode.NonRetryable,
                $"Agent type '{agent.Type}' cannot vote. Implement IVoter in its class, or remove it from the electorate."
            );
        }

        return null;
    }
}
