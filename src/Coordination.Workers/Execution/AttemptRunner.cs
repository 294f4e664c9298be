using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Runs a claimed attempt in this process:
/// 1. the claim is committed and the delivery is acknowledged; only the lease shows that the attempt is running;
/// 2. the agent runs; timeout, cancellation, a lost lease and shutdown fire its token;
/// 3. one transaction sends the reply and closes the claim, guarded by owner and epoch, so a fenced worker writes nothing;
/// 4. while the database is unavailable, the reply is retried for as long as the lease lasts;
/// 5. at shutdown the claim is released instead, so that another process resumes at once;
/// 6. an attempt that must wait for more than a few seconds is suspended.
/// </summary>
internal sealed partial class AttemptRunner(
    StepExecutor executor,
    EffectSessions effects,
    ClaimStore claims,
    IUnitOfWorkFactory units,
    Answers answers,
    BodyStore bodies,
    FeedWriter feeds,
    RunningAttempts running,
    Suspects suspects,
    KnownStops stops,
    WorkerStop stop,
    EndsHere ends,
    WorkerMetrics metrics,
    WorkerOptions options,
    IServiceProvider services,
    TimeProvider time,
    ILogger<AttemptRunner> logger,
    KeptExecutions? kept = null
)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Starts the attempt. The caller has taken a slot for it, which is released when the agent has returned, or else has entered the
    /// <see cref="ClaimsAhead"/>.
    /// </summary>
    public void Start(AgentRegistration agent, StepClaim claim, bool isAhead = false)
    {
        claim = claim with { AgentOwner = agent.Options.Owner };
        if (kept is not null && claim.Command is ExecuteCommand step)
        {
            claim = claim with { Command = step with { Answers = new LaterAnswers(step.Answers) } };
        }

        // The time for which stops paused the attempt extends its run's deadline, and so can a held step.
        if (claim.Envelope.Deadline is { } deadline)
        {
            var moved =
                deadline + StopRules.PauseDuration(stops.Stops, claim.Scopes + claim.PausedScopes, claim.Envelope.SentAt, claim.ClaimedAt);
            moved = claim.RunDeadline > moved ? claim.RunDeadline.Value : moved;
            claim = moved == deadline ? claim : claim with { Envelope = claim.Envelope with { Deadline = moved } };
        }

        var attempt = new Attempt(agent, claim, options.LeaseTtl, time) { IsHostDisposed = services.IsDisposed };
        if (!running.TryAdd(attempt))
        {
            attempt.Dispose();
            LeaveSuspects(claim);
            new SlotHold(agent.Slots) { IsAhead = isAhead }.Dispose();
            return;
        }

        // The shutdown or the pause began while the claim was being committed, so no grace period covers this attempt.
        if (!stop.AcceptsWork)
        {
            attempt.Stop(StopCause.Shutdown);
        }

        // The caller's trace and other ambient state end with the delivery; the attempt has its own.
        attempt.Completion = Detached.Run(() => isAhead ? RunWithSlotAsync(attempt) : RunAsync(attempt));
    }

    /// <summary>Waits for a slot. If none is free in time, or the attempt or the worker is stopped, it releases the claim to any worker.</summary>
    private async Task RunWithSlotAsync(Attempt attempt)
    {
        var slots = attempt.Agent.Slots;
        bool hasSlot;
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(attempt.Stopped, stop.Token))
        {
            var waiting = slots.WaitAsync(ClaimsAhead.LongestWait, time, either.Token);
            await ((Task)waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            hasSlot = waiting is { IsCompletedSuccessfully: true, Result: true };
        }

        slots.Ahead.Leave();
        if (hasSlot)
        {
            if (stop.IsPaused)
            {
                attempt.Stop(StopCause.Shutdown);
            }

            attempt.RestartClock();
            await RunAsync(attempt);
            return;
        }

        slots.Ahead.Reset();
        await ReleaseAsync(attempt, lacksSlot: true);
        running.Remove(attempt);
        attempt.Dispose();
        ends.Wake();
    }

    private async Task RunAsync(Attempt attempt)
    {
        var (agent, command) = (attempt.Agent, attempt.Claim.Command);
        var started = time.GetTimestamp();
        var (outcome, isSlotReleased) = ("lost", false);
        Task agentEnds = Task.CompletedTask;
        AttemptOutcome? ended = null;
        using var activity = StepTrace.Start(agent.Type, command, attempt.Claim.Envelope);
        using var scope = logger.BeginStep(command, agent.Type);
        metrics.Started(agent.Type);
        try
        {
            if (attempt.Claim.Alone && suspects.Isolate is { } isolate)
            {
                await isolate(attempt);
            }

            logger.AttemptStarted(agent.Type, command.StepId, command.RunId, command.Attempt, attempt.Claim.Epoch);
            Failpoint.Hit(Failpoints.IntentCommitted);
            var progress = new ProgressReports(attempt.Claim.Epoch, (report, token) => ReportAsync(attempt, report, token), time);
            var feed = new AttemptFeed(attempt.Claim, feeds);
            (ended, agentEnds) = await ExecuteAsync(attempt, progress, feed);
            ended = WithHang(attempt, ended);
            Failpoint.Hit(Failpoints.EffectDone);
            await feeds.CloseAsync(feed, isComplete: ended is AttemptOutcome.Reply { Answer.Message: Contracts.V1.StepCompleted });
            await progress.CloseAsync();
            agent.Slots.Ahead.Measure(time.GetElapsedTime(started));
            isSlotReleased = ended is AttemptOutcome.Reply && agentEnds.IsCompleted && agent.Slots.TryReleaseBeforeReply();
            await attempt.ProcessesEnded;
            outcome = await SettleAsync(attempt, attempt.Cause == StopCause.LeaseLost ? new AttemptOutcome.Fenced() : ended, progress);
        }
        catch (Exception) when (services.IsDisposed())
        {
            // The claim remains, as after a crash.
        }
        catch (Exception exception)
        {
            // Nothing above should throw. If it does, the lease expires and another worker takes over.
            logger.AttemptBroken(exception, agent.Type, command.StepId, command.RunId, command.Attempt);
        }
        finally
        {
            running.Remove(attempt);
            attempt.Dispose();
            LeaveSuspects(attempt.Claim);
            metrics.Ended(agent.Type, outcome, time.GetElapsedTime(started));
            activity?.SetOutcome(outcome, (ended as AttemptOutcome.Reply)?.Answer.Message);
            logger.AttemptEnded(
                agent.Type,
                command.StepId,
                command.RunId,
                command.Attempt,
                outcome,
                time.GetElapsedTime(started).TotalMilliseconds
            );
            if (isSlotReleased)
            {
                agent.Slots.Replied();
            }
            else
            {
                ReleaseSlot(agent.Slots, agentEnds);
            }
        }
    }

    /// <summary>An agent that ignores its token keeps its slot until it returns.</summary>
    private static void ReleaseSlot(Slots slots, Task agentEnds)
    {
        var hanging = agentEnds.IsCompleted ? 0 : 1;
        slots.Hang(hanging);
        _ = agentEnds.ContinueWith(
            _ =>
            {
                slots.Hang(-hanging);
                slots.Release();
            },
            TaskScheduler.Default
        );
    }

    private void LeaveSuspects(StepClaim claim)
    {
        if (claim.Alone)
        {
            suspects.Leave();
        }
    }

    private async Task<(AttemptOutcome Outcome, Task AgentEnds)> ExecuteAsync(Attempt attempt, ProgressReports progress, AttemptFeed feed)
    {
        var (agent, claim) = (attempt.Agent, attempt.Claim);
        if (claim.Crashes > options.MaxCrashes)
        {
            var verdict = new Verdict(FailureClass.Permanent, ReasonCode.NonRetryable, CrashLimit.Detail(claim.Crashes));
            return (Failed(verdict), Task.CompletedTask);
        }

        if (claim.CancelRequested)
        {
            return (Failed(AttemptFailures.Cancelled), Task.CompletedTask);
        }

        if (attempt.Cause == StopCause.Shutdown)
        {
            return (new AttemptOutcome.Release(), Task.CompletedTask);
        }

        var (command, withoutToken) = await FenceAsync(attempt);
        if (withoutToken is not null)
        {
            return (withoutToken, Task.CompletedTask);
        }

        if (claim is { DueAt: { } due, Command: not VoteCommand })
        {
            await progress.ResumedAsync(claim.ClaimedAt - due);
        }

        var limit = StepExecutor.Limit(claim.Command, claim.Envelope, claim.ClaimedAt);
        attempt.LimitTo(
            limit - time.GetElapsedTime(claim.AskedAt),
            async () =>
                await stops.PauseDurationAsync(claim.Scopes + claim.PausedScopes, claim.ClaimedAt) is { Ticks: > 0 } paused
                    ? limit + paused - time.GetElapsedTime(claim.AskedAt)
                    : TimeSpan.Zero
        );
        var session = effects.Open(attempt, out var database);
        // Run on another thread, so that an agent that blocks cannot keep the worker from replying.
        var execution = Task.Run(() =>
            executor.ExecuteAsync(
                agent,
                command,
                claim.Envelope,
                claim.ClaimedAt,
                (percent, note, token) =>
                    attempt.Stopped.IsCancellationRequested
                        ? Task.FromCanceled(attempt.Stopped)
                        : progress.ReportAsync(percent, note, token),
                command is ExecuteCommand ? feed : null,
                session,
                () => attempt.Cause,
                command.FencingToken is null
                    ? null
                    : token => session.IsDetached ? Task.FromResult<long?>(null) : claims.DrawTokenAsync(claim, token),
                command is ExecuteCommand && TurnContract.IsTurn(command.Contract) ? token => LoadTurnAsync(claim, database, token) : null,
                attempt.Stopped
            )
        );
        _ = StopIfSuspensionIsIgnoredAsync(attempt, session);
        if (await EndsInTimeAsync(kept is null ? execution : Task.WhenAny(execution, session.KeptBy), attempt, session))
        {
            var ended = await (kept is null ? execution : CheckedAsync(kept, attempt, session, execution));
            return (MoreWork.WithProgress(ended, session), Task.CompletedTask);
        }

        logger.AgentIgnoresToken(agent.Type, claim.Command.StepId, claim.Command.RunId, attempt.Cause);
        var outcome = attempt.Cause switch
        {
            StopCause.CancelRequested => Stopped(AttemptFailures.Cancelled with { Detail = Deaf }),
            StopCause.TimedOut => Stopped(AttemptFailures.TimedOut with { Detail = Deaf }),
            StopCause.Suspended when session.Suspension.Signal is { } signal => StepExecutor.Suspended(claim.Command, signal, attempt.Cause)
                ?? Stopped(FailureClassifier.Classify(signal, agent.Options)),
            _ => new AttemptOutcome.Release(),
        };
        return (MoreWork.WithProgress(outcome, session), execution);

        AttemptOutcome Stopped(Verdict verdict) => Failed(AttemptFailures.Doubtful(verdict, session));

        AttemptOutcome Failed(Verdict verdict) =>
            new AttemptOutcome.Reply(AttemptFailures.Fail(logger, agent, claim.Command, verdict, null));
    }

    private async Task<TurnStart> LoadTurnAsync(StepClaim claim, IClaimRetries database, CancellationToken cancellationToken) =>
        await database.RetryAsync(async () =>
        {
            await using var work = units.Create();
            return await ConversationStore.Of(work.Dialect).LoadAsync(work, claim, cancellationToken);
        })
        ?? throw new PermanentFailure(
            "The step is not the current turn of a conversation. The conversation was deleted, or the turn has ended."
        );

    /// <summary>Gives a locked command a new fencing token, so that this claim outranks every earlier one. Without a token it returns how the attempt ends.</summary>
    private async Task<(StepCommand Command, AttemptOutcome? Ended)> FenceAsync(Attempt attempt)
    {
        var command = attempt.Claim.Command;
        if (command.FencingToken is null)
        {
            return (command, null);
        }

        try
        {
            if (await claims.DrawTokenAsync(attempt.Claim, attempt.Stopped) is { } token)
            {
                return (command with { FencingToken = token }, null);
            }
        }
        catch (Exception exception)
        {
            logger.TokenNotDrawn(exception, command.StepId, command.RunId);
            // The delay keeps a lasting failure from becoming a busy loop of takeovers.
            await Task.Delay(MaxPause, time, attempt.Stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return (command, new AttemptOutcome.Release());
        }

        var lost = new Verdict(FailureClass.Permanent, ReasonCode.LockTimeout, "The step no longer holds its locks.");
        return (command, new AttemptOutcome.Reply(AttemptFailures.Fail(logger, attempt.Agent, command, lost, null)));
    }

    private static async Task StopIfSuspensionIsIgnoredAsync(Attempt attempt, EffectSession session)
    {
        await session.Suspension.Ignored;
        // The calls in flight end first: the token would leave them in doubt. If the journal cannot be written, the attempt is stopped already.
        await session.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        attempt.Stop(StopCause.Suspended);
    }

    private const string Deaf = "The agent ignored its cancellation token and is still running. Its worker ended the attempt.";

    /// <summary>Returns false if the agent is still running when the grace period after its cancellation and its effects in flight is over.</summary>
    private async Task<bool> EndsInTimeAsync(Task execution, Attempt attempt, EffectSession session)
    {
        await Task.WhenAny(execution, Task.Delay(Timeout.InfiniteTimeSpan, time, attempt.Stopped));
        if (!execution.IsCompleted)
        {
            await Task.WhenAny(execution, session.EffectsFinished, Task.Delay(Timeout.InfiniteTimeSpan, time, attempt.Aborted));
            await Task.WhenAny(execution, Task.Delay(options.CancelGrace, time, CancellationToken.None));
        }

        return execution.IsCompleted;
    }
}
