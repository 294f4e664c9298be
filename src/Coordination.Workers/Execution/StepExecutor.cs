using Coordination.Contracts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Prepares the context of an attempt, runs its agent once, and returns the outcome. It knows nothing of claims, and only a kept execution throws.</summary>
internal sealed class StepExecutor(
    IServiceProvider services,
    RunClient runs,
    BodyStore bodies,
    KnownStops stops,
    WorkerIdentity identity,
    WorkerOptions options,
    ILoggerFactory loggers
)
{
    /// <param name="agent">The agent type.</param>
    /// <param name="command">The command.</param>
    /// <param name="envelope">The command's envelope.</param>
    /// <param name="now">The database clock a moment ago.</param>
    /// <param name="progress">Sends progress reports; null drops them.</param>
    /// <param name="feed">Takes published text; null drops it.</param>
    /// <param name="effects">Its effects; null for an inline agent, which has none.</param>
    /// <param name="cause">Why <paramref name="stop"/> fired.</param>
    /// <param name="drawToken">Draws a new fencing token; null if the attempt has no claim or no lock.</param>
    /// <param name="loadTurn">Loads the conversation; null if the step is no turn.</param>
    /// <param name="stop">Asks the agent to stop.</param>
    public async Task<AttemptOutcome> ExecuteAsync(
        AgentRegistration agent,
        StepCommand command,
        Envelope envelope,
        DateTimeOffset now,
        Func<int?, string?, CancellationToken, Task>? progress,
        AttemptFeed? feed,
        EffectSession? effects,
        Func<StopCause> cause,
        Func<CancellationToken, Task<long?>>? drawToken,
        Func<CancellationToken, Task<TurnStart>>? loadTurn,
        CancellationToken stop
    )
    {
        if (WorkerNeeds.Of(command, agent) is { } needs)
        {
            return new AttemptOutcome.Suspend(new Wait.CompatibleWorker(needs.Contract, needs.Definition));
        }

        var (logger, step) = (loggers.CreateLogger($"Coordination.Agents.{agent.Type}"), command as ExecuteCommand);
        if (Refusal(agent, command, envelope, now) is { } refusal)
        {
            return new AttemptOutcome.Reply(AttemptFailures.Fail(logger, agent, command, refusal, null));
        }

        // A vote belongs to no step of a run.
        CurrentStep.Value =
            command is VoteCommand
                ? null
                : new StepCaller(command.RunId, command.StepId, agent.Type, envelope)
                {
                    RunIdOfKeys = command.RunIdOfKeys,
                    CurrentEffect = () => EffectScope.Current?.Key,
                    FairnessKey = command.FairnessKey,
                    FlushAsync = () => effects?.FlushAsync() ?? Task.CompletedTask,
                    MessageId = effects is null ? null : effects.MessageId,
                    WarnOrRefuse = effects is null ? null : effects.WarnOrRefuse,
                    EndAttempt = effects is null ? null : refusal => effects.Suspension.Raise(refusal),
                };
        var context = new StepContext(progress)
        {
            Calls =
                effects is null || CurrentStep.Value is not { } caller
                    ? null
                    : new ChildRuns(runs, caller, Calls(agent, command, effects, stop), effects.Suspension),
            RunId = command.OriginalRunId,
            RootRunId = command.RootRunId ?? command.OriginalRunId,
            Caller = command.RunRequest?.Caller,
            RequestBody = command.RunRequest?.Body,
            StepId = command.StepId,
            Attempt = command.Attempt,
            AgentType = agent.Type,
            Tenant = envelope.Tenant,
            Deadline = now + Limit(command, envelope, now),
            Logger = new ReplayLogger(logger),
            Effects = effects,
            Decision = step?.Decision,
            FencingToken = command.FencingToken,
            DrawToken = drawToken,
            Feed = feed,
            MayEmit = step is not null,
            SharedRecords = new StepRecords(command.Records),
            ChosenNestedValidation = agent.Options.ChosenNestedValidation,
            Answers = step?.Answers ?? ExecuteCommand.NoAnswers,
        };
        try
        {
            ResponseWatch.Begin();
            RetryAfterHints.Begin();
            command = await WholeAsync(command, stop);
            if (effects is not null)
            {
                await effects.ResumeAsync(stop);
                if (
                    command is ExecuteCommand
                    && effects.Resumed.Count == 0
                    && options.Deployment?.SuccessorOf(agent.Version) is { } successor
                )
                {
                    return new AttemptOutcome.Suspend(new Wait.CompatibleWorker(null, successor));
                }

                await MoreWork.RequirePermissionAsync(effects, stop);
                context.TurnStart = loadTurn is null ? null : await loadTurn(stop);
                context.UseHistory(effects);
                if (context.TurnStart is { } turn && effects.Defaults.TracesConversations)
                {
                    StepTrace.SetConversation(turn.ConversationId);
                }

                CurrentStep.Value =
                    effects.Policy.HasHistory && CurrentStep.Value is { } current ? current with { History = effects } : CurrentStep.Value;
            }

            await using var scope = services.CreateAsyncScope();
            context.Services = scope.ServiceProvider;
            if (effects is not null && command is CompensateCommand && agent.Adapter.Undoes)
            {
                await effects.RequireUndosOfStepAsync(agent.Adapter.UndosOf(scope.ServiceProvider));
            }

            var reply = await AgentInvocation.RunAsync(agent, command, context, effects, scope.ServiceProvider, stop);
            // The agent may have caught the failure of a disposed service.
            return services.IsDisposed() ? new AttemptOutcome.Fenced() : new AttemptOutcome.Reply(reply);
        }
        catch (Exception) when (effects is { IsDetached: true })
        {
            // The attempt has ended long ago, so this is no failure of it.
            throw;
        }
        catch (Exception) when (services.IsDisposed())
        {
            return new AttemptOutcome.Fenced();
        }
        catch (Exception signal) when (Suspended(command, signal, cause()) is { } suspended)
        {
            return suspended;
        }
        catch (Exception exception)
        {
            return cause() switch
            {
                StopCause.LeaseLost => new AttemptOutcome.Fenced(),
                StopCause.Shutdown => new AttemptOutcome.Release(),
                StopCause.CancelRequested => Failed(AttemptFailures.Cancelled, null),
                StopCause.TimedOut => Failed(AttemptFailures.TimedOut, null),
                StopCause.None when effects?.BackoffAfter(exception, agent.Options) is { } backoff => new AttemptOutcome.Suspend(backoff),
                _ => Failed(Revealed(Classify(exception), exception), exception),
            };
        }

        AttemptOutcome Failed(Verdict verdict, Exception? error) =>
            new AttemptOutcome.Reply(
                AttemptFailures.Fail(logger, agent, command, AttemptFailures.Doubtful(verdict, effects), error, identity.Instance)
            );

        // If the plan names no contract and this agent cannot read the input, the run tries a worker of another contract.
        Verdict Classify(Exception error) =>
            FailureClassifier.Classify(error, agent.Options) with
            {
                Unread =
                    command is not VoteCommand
                    && BodyContract.Planned(command.Contract) is null
                    && error is PermanentFailure { IsUnread: true }
                        ? agent.Contract
                        : null,
            };
    }

    /// <summary>Adds the exception's message to a verdict, if the settings allow that.</summary>
    private Verdict Revealed(Verdict verdict, Exception error) =>
        options.RevealsErrors ? verdict with { Detail = verdict.Detail ?? Text.Bounded($"Unhandled {error.Message}", 500) } : verdict;

    /// <summary>How a signal suspends the attempt; null if it does not, for example because a vote cannot ask a question.</summary>
    public static AttemptOutcome? Suspended(StepCommand command, Exception signal, StopCause cause) =>
        (signal, cause) switch
        {
            (InputRequiredException question, _) when command is ExecuteCommand => new AttemptOutcome.Reply(
                StepReply.Asks(command, question)
            ),
            // A worker that cannot read the journal must not answer for the step, even if the attempt was stopped meanwhile.
            (SuspendSignal { Wait: Wait.CompatibleWorker needs }, _) => new AttemptOutcome.Suspend(needs),
            (SuspendSignal suspended, StopCause.None or StopCause.Suspended) => new AttemptOutcome.Suspend(suspended.Wait),
            _ => null,
        };

    /// <summary>Loads the values that were too large for the command.</summary>
    private async Task<StepCommand> WholeAsync(StepCommand command, CancellationToken stop) =>
        command switch
        {
            ExecuteCommand step when BodyReference.IsIn(step.Input) => step with
            {
                Input = await bodies.Reader.WholeAsync(command.RunId, step.Input, "input", stop),
            },
            CompensateCommand undo when BodyReference.IsIn(undo.Input) || BodyReference.IsIn(undo.Output) => undo with
            {
                Input = await bodies.Reader.WholeAsync(command.RunId, undo.Input, "input", stop),
                Output = undo.Output is { } output ? await bodies.Reader.WholeAsync(command.RunId, output, "output", stop) : null,
            },
            _ => command,
        };

    private CallSettings Calls(AgentRegistration agent, StepCommand command, EffectSession effects, CancellationToken stop) =>
        new()
        {
            Undoes = command.Compensating,
            Reversals = command.Compensating ? effects.Reversals : null,
            Continued = effects.Continued,
            MayHaveHistory = effects.MayHaveHistory,
            InPlace = () => WaitInPlace(agent),
            Answers = (command as ExecuteCommand)?.Answers ?? ExecuteCommand.NoAnswers,
            PauseAsync = () => command.Compensating ? StopOfEverythingAsync(stop) : Task.FromResult<FleetStop?>(null),
            Stop = stop,
        };

    /// <summary>A restore skips the compensations that had been executed, and a child run that one has started meanwhile would outlive it.</summary>
    private async Task<FleetStop?> StopOfEverythingAsync(CancellationToken cancellationToken)
    {
        await stops.GetAsync(cancellationToken);
        return stops.Holding(StopScopes.Line(StopScopes.Everything));
    }

    /// <summary>How long a step may wait for a child run or a message before it is suspended.</summary>
    public static TimeSpan WaitInPlace(AgentRegistration agent) =>
        agent.Options.WaitInPlace ?? (agent.Slots.Free > 0 ? InPlace : TimeSpan.Zero);

    /// <summary>A step holds its slot for so long at most while it waits; beyond that, suspending it is cheaper.</summary>
    private static readonly TimeSpan InPlace = TimeSpan.FromSeconds(1);

    /// <summary>Time the attempt may take: its timeout, or less when the deadline comes first.</summary>
    public static TimeSpan Limit(StepCommand command, Envelope envelope, DateTimeOffset now)
    {
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(command.TimeoutMs, 1, (long)TimeSpan.FromDays(24).TotalMilliseconds));
        return envelope.Deadline is { } deadline && deadline - now < timeout ? deadline - now : timeout;
    }

    private static Verdict? Refusal(AgentRegistration agent, StepCommand command, Envelope envelope, DateTimeOffset now)
    {
        if (envelope.Deadline is { } deadline && deadline <= now)
        {
            return new Verdict(FailureClass.Permanent, ReasonCode.Expired, "The deadline had passed before the agent could start.");
        }

        if (!string.Equals(command.AgentType, agent.Type, StringComparison.Ordinal))
        {
            return new Verdict(
                FailureClass.Permanent,
                ReasonCode.ContractInvalid,
                $"The command is for another agent type, but was delivered to '{agent.Type}'."
            );
        }

        if (command.Continuation is null && BodyContract.IsContinued(command.Contract))
        {
            return new Verdict(
                FailureClass.Transient,
                ReasonCode.VersionSkew,
                "A worker of an earlier release has stored the command without its continuation, so the host sends it again."
            );
        }

        if (command is VoteCommand && !agent.Votes)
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
