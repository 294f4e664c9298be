using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Handles a message inside its unit of work. A command becomes a claim (this worker's, or without an owner if no slot is free) or, for an inline
/// agent, a reply. A cancellation closes the claim or notifies its owner.
/// </summary>
internal sealed class StepIntake(
    ClaimStore claims,
    AttemptRunner runner,
    StepExecutor executor,
    Answers answers,
    BodyStore bodies,
    RunningAttempts running,
    EndsHere ends,
    WorkerMetrics metrics,
    TimeProvider time,
    ILogger<StepIntake> logger
)
{
    /// <param name="work">The message's unit of work, begun.</param>
    /// <param name="agent">The agent type of the endpoint.</param>
    /// <param name="step">The command.</param>
    /// <param name="envelope">The message's envelope.</param>
    /// <param name="slot">A free slot; null when there was none in time.</param>
    /// <param name="cancellationToken">Ends the delivery.</param>
    public async Task AcceptAsync(
        IUnitOfWork work,
        AgentRegistration agent,
        StepCommand step,
        Envelope envelope,
        SlotHold? slot,
        CancellationToken cancellationToken
    )
    {
        agent = agent.VersionFor(step);
        var needs = WorkerNeeds.Of(step, agent);
        // A turn may load megabytes of history, so it always runs under a claim, outside this transaction.
        if (agent.Options.Inline && needs is null && !TurnContract.IsTurn(step.Contract))
        {
            await AcceptInlineAsync(work, agent, step, envelope, cancellationToken);
            return;
        }

        // The timestamp precedes all database work, so the lease cannot be older than it.
        var claim = Claim(step with { AgentType = agent.Type }, envelope, default, time.GetTimestamp());
        if (
            needs is not null
            && await claims.FindAsync(work, step.RunId, step.StepId, step.Attempt, step.Compensating, cancellationToken) is (var now, null)
        )
        {
            var wait = new Wait.CompatibleWorker(needs.Contract, needs.Definition);
            answers.Report(work, claim, agent, new ProgressReport(null, null, 0).Suspended(wait, now, TimeSpan.Zero));
        }

        var row = needs is null ? claims.Insert(work, claim, owned: slot is not null) : claims.InsertIncompatible(work, claim, needs);
        work.OnCommitted(() =>
        {
            if (row.At is not { } claimedAt)
            {
                AlreadyClaimed(agent, step);
            }
            else if (needs is not null)
            {
                logger.LeftToAnother(agent.Type, step.StepId, step.RunId, needs.Contract, needs.Definition);
            }
            else if (slot is null)
            {
                logger.StoredForAnyone(agent.Type, step.StepId, step.RunId);
                if (TurnContract.IsTurn(step.Contract) && agent.Slots.ReportsWaitingTurns(time.GetUtcNow()))
                {
                    logger.TurnsWaitForSlots(agent.Type, agent.Slots.Count);
                }

                if (!agent.Slots.AreRefilled)
                {
                    ends.Wake();
                }
            }
            else if (slot.TryPassOn())
            {
                runner.Start(
                    agent,
                    claim with
                    {
                        ClaimedAt = claimedAt,
                        HasNoJournal = row.MeetsCondition && step.Attempt == 1,
                    },
                    slot.IsAhead
                );
            }
        });
    }

    private async Task AcceptInlineAsync(
        IUnitOfWork work,
        AgentRegistration agent,
        StepCommand step,
        Envelope envelope,
        CancellationToken cancellationToken
    )
    {
        var askedAt = time.GetTimestamp();
        var (now, known) = await claims.FindAsync(work, step.RunId, step.StepId, step.Attempt, step.Compensating, cancellationToken);
        if (known is not null)
        {
            AlreadyClaimed(agent, step);
            return;
        }

        if (step is VoteCommand)
        {
            // A run sends an attempt's command once, but a ballot may request the same vote again.
            claims.InsertDone(work, Claim(step with { AgentType = agent.Type }, envelope, now, askedAt));
        }

        await ReplyInlineAsync(work, agent, step, envelope, now, cancellationToken);
    }

    /// <summary>The host stores the claim of a locked command itself, so the message only announces that there is one to take over.</summary>
    private void AlreadyClaimed(AgentRegistration agent, StepCommand step)
    {
        if (step.FencingToken is null)
        {
            logger.AlreadyClaimed(agent.Type, step.StepId, step.RunId, step.Attempt);
        }
        else
        {
            ends.Wake();
        }
    }

    /// <summary>Cancels an attempt in any state, and sends its reply if no worker is executing it.</summary>
    public async Task CancelAsync(
        IUnitOfWork work,
        AgentRegistration agent,
        CancelStep message,
        Envelope envelope,
        CancellationToken cancellationToken
    )
    {
        var (now, known) = await claims.FindAsync(
            work,
            message.RunId,
            message.StepId,
            message.Attempt,
            compensating: false,
            cancellationToken
        );
        var undoing = false;
        if (known is null)
        {
            // Attempts are numbered across a step and its compensation, so at most one of the two is meant.
            (_, known) = await claims.FindAsync(
                work,
                message.RunId,
                message.StepId,
                message.Attempt,
                compensating: true,
                cancellationToken
            );
            undoing = known is not null;
        }

        var step = Stopped(message, agent, undoing);
        switch (known)
        {
            case { Open: false }:
                return;
            case { Available: false }:
                claims.RequestCancel(work, known, message.Force is true);
                work.OnCommitted(() => running.Cancel(known.Id, known.Epoch, message.Force is true));
                return;
            case { }:
                claims.CloseAvailable(work, known);
                break;
            default:
                claims.InsertDone(work, Claim(step, envelope, now, time.GetTimestamp()));
                break;
        }

        var reply = AttemptFailures.Fail(logger, agent, step, AttemptFailures.Cancelled, null);
        work.Send(answers.Of(step, envelope, ref reply, agent));
    }

    private async Task ReplyInlineAsync(
        IUnitOfWork work,
        AgentRegistration agent,
        StepCommand step,
        Envelope envelope,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var started = time.GetTimestamp();
        using var timeout = new CancellationTokenSource(Positive(StepExecutor.Limit(step, envelope, now)), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        using var activity = StepTrace.Start(agent.Type, step, envelope);
        using var scope = logger.BeginStep(step, agent.Type);
        metrics.Started(agent.Type);
        var outcome = "lost";
        object? sent = null;
        try
        {
            var ended = await executor.ExecuteAsync(
                agent,
                step,
                envelope,
                now,
                progress: null,
                feed: null,
                effects: null,
                () =>
                    cancellationToken.IsCancellationRequested ? StopCause.Shutdown
                    : timeout.IsCancellationRequested ? StopCause.TimedOut
                    : StopCause.None,
                drawToken: null,
                loadTurn: null,
                either.Token
            );
            // An inline agent has no journal to resume from: only a shutdown ends it without a reply.
            var reply = (ended as AttemptOutcome.Reply)?.Answer ?? throw new OperationCanceledException(cancellationToken);
            reply = reply.After(time.GetElapsedTime(started));
            await StoreAsync(work, step.RunId, reply, cancellationToken);
            work.Send(answers.Of(step, envelope, ref reply, agent));
            (outcome, sent) = (reply.Outcome, reply.Message);
        }
        finally
        {
            activity?.SetOutcome(outcome, sent);
            metrics.Ended(agent.Type, outcome, time.GetElapsedTime(started));
        }
    }

    /// <summary>Stores the reply's bodies before the reply. An embedded database has one writer, this unit of work, so they commit with it.</summary>
    private async Task StoreAsync(IUnitOfWork work, Guid runId, StepReply reply, CancellationToken cancellationToken)
    {
        if (!work.Dialect.IsEmbedded)
        {
            await bodies.StoreAsync(runId, reply.Bodies, isPayload: true, cancellationToken);
            return;
        }

        foreach (var statement in BodyStore.Insertions(work.Dialect, runId, reply.Bodies, isPayload: true))
        {
            work.Execute(statement);
        }
    }

    /// <summary>Builds a placeholder command for the reply to a cancellation. It is never executed.</summary>
    private static StepCommand Stopped(CancelStep message, AgentRegistration agent, bool undoing) =>
        undoing
            ? new CompensateCommand
            {
                RunId = message.RunId,
                StepId = message.StepId,
                Attempt = message.Attempt,
                AgentType = agent.Type,
                Input = NoInput,
                Output = null,
                TimeoutMs = 0,
            }
            : new ExecuteCommand
            {
                RunId = message.RunId,
                StepId = message.StepId,
                Attempt = message.Attempt,
                AgentType = agent.Type,
                Input = NoInput,
                TimeoutMs = 0,
            };

    private static readonly JsonElement NoInput = JsonSerializer.SerializeToElement<object?>(null);

    private static TimeSpan Positive(TimeSpan span) => span > TimeSpan.Zero ? span : TimeSpan.Zero;

    private static StepClaim Claim(StepCommand step, Envelope envelope, DateTimeOffset now, long askedAt) =>
        new()
        {
            Id = Guid.CreateVersion7(),
            Epoch = 1,
            Command = step,
            Envelope = envelope,
            ClaimedAt = now,
            AskedAt = askedAt,
        };
}
