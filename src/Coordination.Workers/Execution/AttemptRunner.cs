using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// The life of a claimed attempt in this process:
/// 1. the claim is committed, the delivery is acknowledged; nothing but the lease row says that we work;
/// 2. the agent runs; timeout, cancellation, a lost lease and shutdown fire its token;
/// 3. the answer and the closing of the claim are one transaction, guarded by owner and epoch: a worker that was taken for dead writes nothing;
/// 4. while the database is away the answer is tried again, as long as the lease is good;
/// 5. at shutdown the claim is handed back instead, so that another process resumes at once;
/// 6. what has to wait for longer than some seconds is handed back until then.
/// </summary>
internal sealed class AttemptRunner(
    StepExecutor executor,
    EffectSessions effects,
    ClaimStore claims,
    IUnitOfWorkFactory units,
    Answers answers,
    BodyStore bodies,
    RunningAttempts running,
    Suspects suspects,
    KnownStops stops,
    WorkerMetrics metrics,
    WorkerOptions options,
    TimeProvider time,
    ILogger<AttemptRunner> logger
)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    /// <summary>Starts the attempt. The caller has taken a slot for it; it is released at the end.</summary>
    public void Start(AgentRegistration agent, StepClaim claim)
    {
        claim = claim with { AgentOwner = agent.Options.Owner };
        // While it stood still its run's deadline did, too.
        if (claim.Envelope.Deadline is { } deadline && stops.Stops is { Count: > 0 } known)
        {
            var moved = deadline + StopRules.Stood(known, claim.Places + claim.HeldPlaces, claim.Envelope.SentAt, claim.ClaimedAt);
            moved = claim.RunDeadline > moved ? claim.RunDeadline.Value : moved;
            claim = moved == deadline ? claim : claim with { Envelope = claim.Envelope with { Deadline = moved } };
        }

        var attempt = new Attempt(agent, claim, options.LeaseTtl, time);
        if (!running.TryAdd(attempt))
        {
            attempt.Dispose();
            LeaveSuspects(claim);
            agent.Slots.Release();
            return;
        }

        // The trace and everything else ambient of the caller ends with the delivery; the attempt has its own.
        attempt.Completion = Detached.Run(() => RunAsync(attempt));
    }

    private async Task RunAsync(Attempt attempt)
    {
        var (agent, order) = (attempt.Agent, attempt.Claim.Order);
        var started = time.GetTimestamp();
        var outcome = "lost";
        Task agentEnds = Task.CompletedTask;
        using var activity = StepTrace.Start(agent.Type, order, attempt.Claim.Envelope);
        using var scope = logger.BeginStep(order, agent.Type);
        metrics.Started(agent.Type);
        try
        {
            logger.AttemptStarted(agent.Type, order.StepId, order.RunId, order.Attempt, attempt.Claim.Epoch);
            Failpoint.Hit(Failpoints.IntentCommitted);
            var progress = new ProgressReports(attempt.Claim.Epoch, (report, token) => ReportAsync(attempt, report, token), time);
            (var ended, agentEnds) = await CarryOutAsync(attempt, progress);
            Failpoint.Hit(Failpoints.EffectDone);
            await progress.CloseAsync();
            outcome = await SettleAsync(attempt, attempt.Cause == StopCause.LeaseLost ? new AttemptOutcome.Fenced() : ended, progress);
        }
        catch (Exception exception)
        {
            // Nothing above may throw; should it, the lease runs out and the attempt is taken over.
            logger.AttemptBroken(exception, agent.Type, order.StepId, order.RunId, order.Attempt);
        }
        finally
        {
            running.Remove(attempt);
            attempt.Dispose();
            LeaveSuspects(attempt.Claim);
            metrics.Ended(agent.Type, outcome, time.GetElapsedTime(started));
            activity?.SetTag("coordination.outcome", outcome);
            logger.AttemptEnded(
                agent.Type,
                order.StepId,
                order.RunId,
                order.Attempt,
                outcome,
                time.GetElapsedTime(started).TotalMilliseconds
            );
            // An agent that ignores its token keeps its slot until it is really over.
            var hanging = agentEnds.IsCompleted ? 0 : 1;
            agent.Slots.Hang(hanging);
            _ = agentEnds.ContinueWith(
                _ =>
                {
                    agent.Slots.Hang(-hanging);
                    agent.Slots.Release();
                },
                TaskScheduler.Default
            );
        }
    }

    /// <summary>Stores the outcome in the claim, and returns its name for metrics and logs.</summary>
    private Task<string> SettleAsync(Attempt attempt, AttemptOutcome outcome, ProgressReports progress) =>
        outcome switch
        {
            AttemptOutcome.Reply reply => AnswerAsync(attempt, reply.Answer),
            AttemptOutcome.Suspend { Wait: Wait.CompatibleWorker needs } => HandBackAsync(attempt, needs),
            AttemptOutcome.Suspend suspend => SuspendAsync(attempt, suspend.Wait, progress),
            AttemptOutcome.Release => HandBackAsync(attempt, null),
            _ => Task.FromResult(Fenced(attempt)),
        };

    private void LeaveSuspects(StepClaim claim)
    {
        if (claim.Alone)
        {
            suspects.Leave();
        }
    }

    private async Task<(AttemptOutcome Outcome, Task AgentEnds)> CarryOutAsync(Attempt attempt, ProgressReports progress)
    {
        var (agent, claim) = (attempt.Agent, attempt.Claim);
        if (claim.Crashes > options.MaxCrashes)
        {
            var verdict = new Verdict(
                FailureClass.Permanent,
                ReasonCode.NonRetryable,
                $"{claim.Crashes} workers were lost while executing this attempt. The attempt may be crashing them."
            );
            return (Failed(verdict), Task.CompletedTask);
        }

        if (claim.CancelRequested)
        {
            return (Failed(StepExecutor.Cancelled), Task.CompletedTask);
        }

        var limit = StepExecutor.Limit(claim.Order, claim.Envelope, claim.ClaimedAt);
        attempt.LimitTo(
            limit - time.GetElapsedTime(claim.AskedAt),
            async () =>
                await stops.StoodAsync(claim.Places + claim.HeldPlaces, claim.ClaimedAt) is { Ticks: > 0 } stood
                    ? limit + stood - time.GetElapsedTime(claim.AskedAt)
                    : TimeSpan.Zero
        );
        var session = effects.Open(attempt);
        // Its own thread: an agent that blocks must not keep us from answering for it.
        var execution = Task.Run(() =>
            executor.ExecuteAsync(
                agent,
                claim.Order,
                claim.Envelope,
                claim.ClaimedAt,
                (percent, note, token) =>
                    attempt.Stopped.IsCancellationRequested
                        ? Task.FromCanceled(attempt.Stopped)
                        : progress.ReportAsync(percent, note, token),
                session,
                () => attempt.Cause,
                attempt.Stopped
            )
        );
        _ = StopIfSuspensionIsIgnoredAsync(attempt, session);
        if (await EndsInTimeAsync(execution, attempt.Stopped))
        {
            return (await execution, Task.CompletedTask);
        }

        logger.AgentIgnoresToken(agent.Type, claim.Order.StepId, claim.Order.RunId, attempt.Cause);
        var outcome = attempt.Cause switch
        {
            StopCause.CancelRequested => Stopped(StepExecutor.Cancelled with { Detail = Deaf }),
            StopCause.TimedOut => Stopped(StepExecutor.TimedOut with { Detail = Deaf }),
            StopCause.Suspended when session.Suspension.Signal is { } signal => StepExecutor.Suspended(claim.Order, signal, attempt.Cause)
                ?? Stopped(FailureClassifier.Classify(signal, agent.Options)),
            _ => new AttemptOutcome.Release(),
        };
        return (outcome, execution);

        AttemptOutcome Stopped(Verdict verdict) => Failed(StepExecutor.Doubtful(verdict, session));

        AttemptOutcome Failed(Verdict verdict) => new AttemptOutcome.Reply(StepExecutor.Fail(logger, agent, claim.Order, verdict, null));
    }

    private static async Task StopIfSuspensionIsIgnoredAsync(Attempt attempt, EffectSession session)
    {
        await session.Suspension.Ignored;
        // The calls in flight end first: the token would leave them in doubt. If the journal cannot be written, the attempt is stopped already.
        await session.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        attempt.Stop(StopCause.Suspended);
    }

    private const string Deaf = "The agent ignored its cancellation token and is still running. Its worker ended the attempt.";

    /// <summary>False when the agent still runs the grace time after its token has fired.</summary>
    private async Task<bool> EndsInTimeAsync(Task execution, CancellationToken stopped)
    {
        await Task.WhenAny(execution, Task.Delay(Timeout.InfiniteTimeSpan, time, stopped));
        if (!execution.IsCompleted)
        {
            await Task.WhenAny(execution, Task.Delay(options.CancelGrace, time, CancellationToken.None));
        }

        return execution.IsCompleted;
    }

    private async Task<string> AnswerAsync(Attempt attempt, StepAnswer answer)
    {
        answer = answer.After(time.GetElapsedTime(attempt.Claim.AskedAt));
        var message = answers.Of(attempt.Claim.Order, attempt.Claim.Envelope, ref answer, attempt.Agent);
        var (unknown, replaced, stored) = (false, false, false);
        for (var pause = TimeSpan.FromMilliseconds(50); attempt.Cause != StopCause.LeaseLost; pause = Backoff.After(1, pause, MaxPause))
        {
            try
            {
                if (!stored)
                {
                    await bodies.StoreAsync(attempt.Claim.Order.RunId, answer.Bodies, isPayload: true, CancellationToken.None);
                    stored = true;
                }

                await using var work = units.Create();
                claims.Close(work, attempt.Claim);
                work.Send(message);
                await work.CommitAsync(CancellationToken.None);
                attempt.Answered();
                return answer.Outcome;
            }
            catch (GuardFailedException)
            {
                // A commit whose end we did not see may have been ours.
                return unknown && await claims.IsClosedAsync(attempt.Claim, CancellationToken.None) ? answer.Outcome : Fenced(attempt);
            }
            catch (Exception exception) when (SqlErrors.Classify(exception) == SqlError.InvalidValue && !replaced)
            {
                // No repetition helps, and the run would wait for as long as this worker lives.
                replaced = true;
                var verdict = new Verdict(FailureClass.Permanent, ReasonCode.ContractInvalid, "The step's result could not be stored.");
                answer = StepExecutor.Fail(logger, attempt.Agent, attempt.Claim.Order, verdict, exception);
                message = answers.Of(attempt.Claim.Order, attempt.Claim.Envelope, ref answer, attempt.Agent);
            }
            catch (Exception exception)
            {
                unknown = true;
                logger.AnswerPostponed(exception, attempt.Claim.Order.StepId, attempt.Claim.Order.RunId, pause.TotalMilliseconds);
                await Task.Delay(pause, time, CancellationToken.None);
            }
        }

        return Fenced(attempt);
    }

    /// <summary>For anyone, or for those who can do what this worker cannot.</summary>
    private async Task<string> HandBackAsync(Attempt attempt, Wait.CompatibleWorker? needs)
    {
        var order = attempt.Claim.Order;
        try
        {
            if (needs is null)
            {
                await claims.HandBackAsync(attempt.Claim, CancellationToken.None);
                logger.HandedBack(attempt.Agent.Type, order.StepId, order.RunId);
                return "handed-back";
            }

            await claims.StandAsideAsync(attempt.Claim, needs, CancellationToken.None);
            logger.LeftToAnother(attempt.Agent.Type, order.StepId, order.RunId, needs.Contract, needs.Definition);
            return "left-to-another";
        }
        catch (Exception exception)
        {
            logger.HandBackFailed(exception, order.StepId, order.RunId);
        }

        return "handed-back";
    }

    /// <summary>Releases the claim until the wait ends, and tells the run what the step waits for.</summary>
    private async Task<string> SuspendAsync(Attempt attempt, Wait wait, ProgressReports progress)
    {
        var (claim, step, stop) = (attempt.Claim, attempt.Claim.Order, (wait as Wait.Paused)?.Stop);
        var note = Text.Bounded(wait.Note, 500);
        var report = progress.Suspended(note);
        // The agent may have gone on for long after the stop refused its call.
        var until = stop is not null && !stops.IsInForce(stop.Id) ? DateTimeOffset.MinValue : wait.Latest(claim.ClaimedAt);
        try
        {
            await using var work = units.Create();
            claims.Rest(work, claim, until - (claim.ClaimedAt + time.GetElapsedTime(claim.AskedAt)), stop?.Covers);
            if (step is not VoteOrder)
            {
                work.Send(MessageOf(attempt, report));
            }

            await work.CommitAsync(CancellationToken.None);
            logger.Resting(attempt.Agent.Type, step.StepId, step.RunId, note);
        }
        catch (GuardFailedException)
        {
            return Fenced(attempt);
        }
        catch (Exception exception)
        {
            logger.HandBackFailed(exception, step.StepId, step.RunId);
        }

        return "resting";
    }

    private async Task ReportAsync(Attempt attempt, ProgressReport report, CancellationToken cancellationToken)
    {
        var step = attempt.Claim.Order;
        var askedAt = time.GetTimestamp();
        try
        {
            await using var work = units.Create();
            claims.Extend(work, attempt.Claim);
            if (step is not VoteOrder)
            {
                work.Send(MessageOf(attempt, report));
            }

            await work.CommitAsync(cancellationToken);
            attempt.Renewed(askedAt);
        }
        catch (GuardFailedException fenced)
        {
            attempt.Stop(StopCause.LeaseLost);
            throw new OperationCanceledException("Another worker took over the claim, so this attempt must stop.", fenced, attempt.Stopped);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // A sign of life that cannot be stored is not worth the attempt.
            logger.ProgressLost(exception, step.StepId, step.RunId);
        }
    }

    private OutgoingMessage MessageOf(Attempt attempt, ProgressReport report)
    {
        var progress = StepAnswer.Progress(attempt.Claim.Order, report);
        return answers.Of(attempt.Claim.Order, attempt.Claim.Envelope, ref progress, attempt.Agent);
    }

    private string Fenced(Attempt attempt)
    {
        running.GivenUp.Enqueue(attempt.Claim);
        metrics.Fenced(attempt.Agent.Type);
        logger.Fenced(attempt.Agent.Type, attempt.Claim.Order.StepId, attempt.Claim.Order.RunId, attempt.Claim.Epoch);
        return "fenced";
    }
}
