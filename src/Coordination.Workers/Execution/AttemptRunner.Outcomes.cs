using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

// Commits what an attempt reports: its progress, and its reply, suspension or release.
internal sealed partial class AttemptRunner
{
    /// <summary>Names the hang of a gateway's program in the failure that it has caused.</summary>
    private AttemptOutcome WithHang(Attempt attempt, AttemptOutcome outcome) =>
        outcome switch
        {
            AttemptOutcome.Release when attempt.Failure is { } verdict => new AttemptOutcome.Reply(
                AttemptFailures.Fail(logger, attempt.Agent, attempt.Claim.Command, verdict, null)
            ),
            AttemptOutcome.Reply { Answer: { Message: StepFailed { Class: FailureClass.Timeout } failed } reply }
                when stop.Hang is { } hang => new AttemptOutcome.Reply(
                reply with
                {
                    Message = failed with { Detail = $"{hang} {failed.Detail}".TrimEnd() },
                }
            ),
            _ => outcome,
        };

    /// <summary>Stores the outcome in the claim, and returns its name for metrics and logs.</summary>
    private Task<string> SettleAsync(Attempt attempt, AttemptOutcome outcome, ProgressReports progress) =>
        outcome switch
        {
            AttemptOutcome.Reply reply => ReplyAsync(attempt, reply.Answer),
            AttemptOutcome.Suspend suspend => SuspendAsync(attempt, suspend, progress),
            AttemptOutcome.Release => ReleaseAsync(attempt),
            _ => Task.FromResult(Fenced(attempt)),
        };

    private async Task<string> ReplyAsync(Attempt attempt, StepReply reply)
    {
        reply = reply.After(time.GetElapsedTime(attempt.Claim.AskedAt));
        var message = answers.Of(attempt.Claim.Command, attempt.Claim.Envelope, ref reply, attempt.Agent);
        var (unknown, replaced, stored) = (false, false, false);
        for (var pause = TimeSpan.FromMilliseconds(50); attempt.Cause != StopCause.LeaseLost; pause = Backoff.After(1, pause, MaxPause))
        {
            try
            {
                if (!stored)
                {
                    await bodies.StoreAsync(attempt.Claim.Command.RunId, reply.Bodies, isPayload: true, CancellationToken.None);
                    stored = true;
                }

                await using var work = units.Create();
                if (reply.Turn is { } changes)
                {
                    work.Execute(ConversationStore.Of(work.Dialect).Propose(work.Dialect, attempt.Claim, changes));
                }

                claims.Close(work, attempt.Claim);
                work.Send(message);
                await work.CommitAsync(CancellationToken.None);
                attempt.Answered();
                return reply.Outcome;
            }
            catch (GuardFailedException)
            {
                // An earlier commit with an unknown outcome may have closed the claim.
                return unknown && await claims.IsClosedAsync(attempt.Claim, CancellationToken.None) ? reply.Outcome : Fenced(attempt);
            }
            catch (Exception exception) when (SqlErrors.Classify(exception) == SqlError.InvalidValue && !replaced)
            {
                // No retry can succeed, and the run would wait for as long as this worker lives.
                replaced = true;
                var verdict = new Verdict(FailureClass.Permanent, ReasonCode.ContractInvalid, "The step's result could not be stored.");
                reply = AttemptFailures.Fail(logger, attempt.Agent, attempt.Claim.Command, verdict, exception);
                message = answers.Of(attempt.Claim.Command, attempt.Claim.Envelope, ref reply, attempt.Agent);
            }
            catch (Exception exception)
            {
                unknown = true;
                logger.AnswerPostponed(exception, attempt.Claim.Command.StepId, attempt.Claim.Command.RunId, pause.TotalMilliseconds);
                await Task.Delay(pause, time, CancellationToken.None);
            }
        }

        return Fenced(attempt);
    }

    private async Task<string> ReleaseAsync(Attempt attempt, bool lacksSlot = false)
    {
        var command = attempt.Claim.Command;
        try
        {
            await claims.ReleaseAsync(attempt.Claim, CancellationToken.None);
            if (lacksSlot)
            {
                logger.StoredForAnyone(attempt.Agent.Type, command.StepId, command.RunId);
            }
            else
            {
                logger.HandedBack(attempt.Agent.Type, command.StepId, command.RunId);
            }
        }
        catch (Exception exception)
        {
            logger.HandBackFailed(exception, command.StepId, command.RunId);
        }

        return "handed-back";
    }

    /// <summary>Releases the claim until the wait ends, and tells the run what the step waits for.</summary>
    private async Task<string> SuspendAsync(Attempt attempt, AttemptOutcome.Suspend suspend, ProgressReports progress)
    {
        var (claim, step, worked) = (attempt.Claim, attempt.Claim.Command, time.GetElapsedTime(attempt.Claim.AskedAt));
        var now = claim.ClaimedAt + worked;
        var wait = attempt.HasLateCall ? suspend.Wait with { IsWatched = false } : suspend.Wait;
        var latest = options.TrustsWakeUps && wait.IsAwaited ? wait.EndsAt ?? now.AddYears(1) : wait.Latest(now, claim.Envelope.Deadline);
        // The agent may have gone on for long after the stop refused its call.
        var pause = wait is Wait.Paused paused && !stops.IsInForce(paused.Stop.Id) ? TimeSpan.Zero : latest - now;
        var report = progress.Suspended(wait, now, worked);
        try
        {
            await using var work = units.Create();
            claims.Suspend(work, claim, wait.Key, pause, worked, suspend.HasProgressed);
            Send(work, attempt, report);
            await work.CommitAsync(CancellationToken.None);
        }
        catch (GuardFailedException)
        {
            return Fenced(attempt);
        }
        catch (Exception exception)
        {
            logger.HandBackFailed(exception, step.StepId, step.RunId);
            return "resting";
        }

        if (wait is Wait.CompatibleWorker needs)
        {
            logger.LeftToAnother(attempt.Agent.Type, step.StepId, step.RunId, needs.Contract, needs.Definition);
            return "left-to-another";
        }

        logger.Resting(attempt.Agent.Type, step.StepId, step.RunId, report.Note!);
        return "resting";
    }

    private async Task ReportAsync(Attempt attempt, ProgressReport report, CancellationToken cancellationToken)
    {
        var step = attempt.Claim.Command;
        var askedAt = time.GetTimestamp();
        try
        {
            await using var work = units.Create();
            claims.Extend(work, attempt.Claim);
            Send(work, attempt, report);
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
            // A lost progress report must not fail the attempt.
            logger.ProgressLost(exception, step.StepId, step.RunId);
        }
    }

    private void Send(IUnitOfWork work, Attempt attempt, ProgressReport report) =>
        answers.Report(work, attempt.Claim, attempt.Agent, report);

    private string Fenced(Attempt attempt)
    {
        if (services.IsDisposed() || attempt.HasCrashed)
        {
            return "lost";
        }

        running.GivenUp.Enqueue(attempt.Claim);
        metrics.Fenced(attempt.Agent.Type);
        logger.Fenced(attempt.Agent.Type, attempt.Claim.Command.StepId, attempt.Claim.Command.RunId, attempt.Claim.Epoch);
        return "fenced";
    }
}
