using System.Security.Cryptography;
using System.Text;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;

namespace Coordination.Sagas.Runs;

/// <summary>Turns a decision's actions into messages and timers of the unit of work, each with its envelope.</summary>
internal sealed partial class RunMail(EnvelopeFactory envelopes, RunLimits limits, Attempts attempts, CommandWindow window)
{
    // Keeps the rejection itself within the message size limit.
    private const int MaxProblems = 200;

    /// <param name="work">The unit of work of the decision.</param>
    /// <param name="saga">The run's row.</param>
    /// <param name="run">The run after the decision.</param>
    /// <param name="actions">The actions of the decision.</param>
    /// <param name="cause">The envelope of the message that caused the decision.</param>
    /// <param name="without">The agent types with external workers, which do not use the library.</param>
    /// <param name="fencingToken">The token for the commands that a lock covers.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async ValueTask PostAsync(
        IUnitOfWork work,
        RunSaga saga,
        RunState run,
        IReadOnlyList<RunAction> actions,
        Envelope cause,
        IReadOnlySet<string> without,
        long? fencingToken,
        CancellationToken cancellationToken
    )
    {
        foreach (var action in actions)
        {
            switch (action)
            {
                case RunAction.Dispatch or RunAction.Compensate:
                    var sent = Command(saga, run, action, cause, without, fencingToken);
                    if (without.Contains(sent.AgentType) && HasReferences(sent.Message))
                    {
                        work.Send(TooLarge(sent.Message, sent.AgentType, sent.Envelope));
                        break;
                    }
                    Store(work, run.RunId, action);
                    var message = ContractOutgoing.To(Wire.AgentEndpoint(sent.AgentType), sent.Message, sent.Envelope) with
                    {
                        Ordered = true,
                    };
                    if (without.Contains(sent.AgentType))
                    {
                        await window.SendAsync(
                            work,
                            message,
                            new AttemptKey(
                                run.RunId,
                                sent.Message.StepId,
                                sent.Message.Attempt,
                                Compensating: false,
                                sent.AgentType,
                                saga.Tenant
                            ),
                            Lane.Of(sent.Message, saga.Tenant),
                            TimeOf(action) + limits.QueueAllowance,
                            run[sent.Message.StepId].WaitEndsAt!.Value - run[sent.Message.StepId].SentAt!.Value,
                            cancellationToken
                        );
                    }
                    else
                    {
                        // A worker of an earlier release would store the claim without its token and records, and a later worker could take that claim over.
                        if (run.IsLocked(sent.Message.StepId))
                            attempts.LeaveForAnyone(work, sent.Message, sent.AgentType, sent.Envelope);
                        work.Send(message);
                    }
                    break;
                case RunAction.Leave left:
                    var command = Command(saga, run, left.Command, cause, without, fencingToken);
                    Store(work, run.RunId, left.Command);
                    attempts.LeaveForAnyone(work, command.Message, command.AgentType, command.Envelope);
                    break;
                case RunAction.CancelStep stop:
                    Send(
                        work,
                        Wire.AgentEndpoint(stop.AgentType),
                        Stop(run, stop),
                        Step(saga, cause, stop.StepId, stop.Attempt, deadline: null)
                    );
                    break;
                case RunAction.CompensateChild undo:
                    CompensateChild(work, saga, run, undo, cause);
                    break;
                case RunAction.ReverseChild { Reversal: var reversal }:
                    Send(
                        work,
                        Wire.RunsEndpoint,
                        reversal,
                        Of(saga, cause) with
                        {
                            RunId = reversal.RunId,
                            HopsLeft = Envelope.DefaultHops,
                        }
                    );
                    break;
                case RunAction.OpenBallot open:
                    Send(work, Wire.BallotsEndpoint, open.Ballot, Of(saga, cause));
                    break;
                case RunAction.CancelBallot cancel:
                    Send(
                        work,
                        Wire.BallotsEndpoint,
                        new CancelBallot
                        {
                            BallotId = cancel.BallotId,
                            RequestedBy = cancel.RequestedBy,
                            Note = "the run ends",
                        },
                        Of(saga, cause)
                    );
                    break;
                case RunAction.SetTimer timer:
                    work.Send(Timer(saga, cause, timer));
                    break;
                case RunAction.MoveTimer timer:
                    work.MoveTimer(timer.Timer.Token(run.RunId), timer.Delay);
                    break;
                case RunAction.ClearTimer timer:
                    work.CancelTimer(timer.Timer.Token(run.RunId));
                    break;
                case RunAction.Emit emit:
                    Emit(work, emit, Of(saga, cause));
                    break;
                case RunAction.Publish happened:
                    work.Send(ContractOutgoing.Publish(happened.Message, Of(saga, cause)) with { Ordered = true });
                    break;
            }
        }
    }

    private static void Emit(IUnitOfWork work, RunAction.Emit emit, Envelope envelope)
    {
        var id = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"event|{envelope.RunId}|{emit.StepId}|{emit.Position}")).AsSpan(0, 16));
        foreach (var message in DomainEvents.Messages(emit.Event, envelope with { MessageId = id, StepId = emit.StepId }, emit.Subscribers))
            work.Send(message);
    }

    private static void Store(IUnitOfWork work, Guid runId, RunAction command)
    {
        var bodies = command is RunAction.Dispatch step ? step.Bodies : ((RunAction.Compensate)command).Bodies;
        if (bodies.Count == 0)
            return;
        foreach (var statement in BodyStore.Insertions(work.Dialect, runId, bodies, isPayload: true))
            work.Execute(statement);
    }

    private static bool HasReferences(IStepMessage command) =>
        command switch
        {
            ExecuteStep step => BodyReference.IsIn(step.Input),
            CompensateStep undo => BodyReference.IsIn(undo.Input) || BodyReference.IsIn(undo.Output),
            _ => false,
        };

    /// <summary>Creates the failure reply for a command that is not sent, because an external worker would mistake a body reference for the value.</summary>
    private static OutgoingMessage TooLarge(IStepMessage command, string agentType, Envelope envelope) =>
        ContractOutgoing.To(
            Wire.RunsEndpoint,
            new StepFailed
            {
                RunId = command.RunId,
                StepId = command.StepId,
                Attempt = command.Attempt,
                Class = FailureClass.Permanent,
                Reason = ReasonCode.ContractInvalid,
                IncidentId = $"{envelope.MessageId:N}",
                Detail =
                    $"The step's input is too large for a message. Agents of type '{agentType}' do not use the .NET library, so they cannot read input that is stored outside the message. Pass them a reference instead.",
                Compensating = command is CompensateStep ? true : null,
            },
            envelope
        ) with
        {
            Ordered = true,
        };

    /// <summary>Cancels a child run.</summary>
    public void StopChild(IUnitOfWork work, RunSaga saga, Envelope cause, Guid child, bool force) =>
        work.Send(
            ContractOutgoing.To(
                Wire.RunsEndpoint,
                new CancelRun
                {
                    RunId = child,
                    RequestedBy = RunCommands.NameOfParent(saga.CorrelationId),
                    Note = "its parent step or run is not continuing",
                    Force = force ? true : null,
                },
                Of(saga, cause) with
                {
                    RunId = child,
                }
            ) with
            {
                Ordered = true,
                Urgent = true,
            }
        );

    /// <summary>Fires the parent's timer for child runs, so that the parent checks this run's state.</summary>
    public void NotifyParent(IUnitOfWork work, RunSaga saga, Envelope cause, Guid caller) =>
        NotifyParent(
            work,
            saga,
            cause,
            new RunTimerDue
            {
                RunId = caller,
                Kind = new RunTimer(RunTimerKind.Called).KindName,
                Attempt = 0,
            }
        );

    public void NotifyParent(IUnitOfWork work, RunSaga saga, Envelope cause, RunTimerDue notice) =>
        work.Send(
            ContractOutgoing.To(Wire.RunsEndpoint, notice, Of(saga, cause) with { RunId = notice.RunId, HopsLeft = Envelope.DefaultHops })
        );

    /// <summary>Tells a run that it is next for a lock.</summary>
    public void WakeForLocks(IUnitOfWork work, Guid runId, string tenant) => work.Send(LockWake.Of(envelopes, runId, tenant));

    /// <summary>Tells a run that the earlier turns of its conversation have ended.</summary>
    public void WakeTurn(IUnitOfWork work, Guid runId, string tenant) =>
        work.Send(LockWake.Of(envelopes, runId, tenant, ConversationTurns.WakeKind));

    /// <summary>Tells a run that it is the first in a queue that may have room.</summary>
    public void WakeInQueue(IUnitOfWork work, QueueWaiter run) =>
        work.Send(LockWake.Of(envelopes, run.RunId, run.Tenant, RunQueues.WakeKind));

    private void CompensateChild(IUnitOfWork work, RunSaga saga, RunState run, RunAction.CompensateChild undo, Envelope cause)
    {
        var why = run switch
        {
            { Ending.RequestedBy: { } person } => $" because {person} cancelled it",
            { FailedStep: { } failed } => $" because its step '{failed}' failed",
            { Reason: { } reason } => $": {reason}",
            _ => "",
        };
        work.Send(
            ContractOutgoing.To(
                Wire.RunsEndpoint,
                new UndoRun
                {
                    RunId = undo.RunId,
                    RequestedBy = RunCommands.NameOfParent(saga.CorrelationId),
                    Note = $"step '{undo.StepId}' of run '{run.Plan.Name}' started it, and that run is being compensated{why}",
                },
                Of(saga, cause) with
                {
                    RunId = undo.RunId,
                    HopsLeft = Envelope.DefaultHops,
                }
            ) with
            {
                Ordered = true,
            }
        );
    }

    public void Refused(IUnitOfWork work, Envelope cause, Guid runId, IReadOnlyList<Problem> problems) =>
        work.Send(
            ContractOutgoing.Publish(
                new RunRejected
                {
                    RunId = runId,
                    Reason = problems[0].Code,
                    Problems = [.. problems.Take(MaxProblems)],
                },
                envelopes.CausedBy(cause) with
                {
                    RunId = runId,
                }
            )
        );

    public void Refused(IUnitOfWork work, Envelope cause, RunMessageRefused refusal) =>
        work.Send(ContractOutgoing.Publish(refusal, envelopes.CausedBy(cause) with { RunId = refusal.RunId }));

    /// <summary>Redelivers a message to the run endpoint after a delay, on behalf of its original sender.</summary>
    public void Again(IUnitOfWork work, Envelope cause, Team? team, object message, TimeSpan delay) =>
        work.Send(
            Team.SentBy(team?.Login, ContractOutgoing.To(Wire.RunsEndpoint, message, envelopes.CausedBy(cause))) with
            {
                Delay = delay,
            }
        );

    /// <summary>Passes a request on to another run on behalf of its original sender, whose rights that run checks.</summary>
    public void Forward(IUnitOfWork work, Envelope cause, Team? team, IRunMessage request)
    {
        var envelope = envelopes.CausedBy(cause) with { RunId = request.RunId, HopsLeft = cause.HopsLeft };
        var message = ContractOutgoing.To(Wire.RunsEndpoint, request, envelope) with { Urgent = request is CancelRun };
        work.Send(Team.SentBy(team?.Login, message));
    }

    /// <summary>Defers a submission. It keeps its original send time and causation id.</summary>
    public void Later(IUnitOfWork work, Envelope cause, Team? team, IRunMessage submission, TimeSpan delay) =>
        work.Send(
            Team.SentBy(
                team?.Login,
                ContractOutgoing.To(
                    Wire.RunsEndpoint,
                    submission,
                    envelopes.CausedBy(cause) with
                    {
                        CausationId = cause.CausationId,
                        HopsLeft = cause.HopsLeft,
                        SentAt = cause.SentAt,
                    }
                )
            ) with
            {
                Delay = delay,
            }
        );

    public void Joined(IUnitOfWork work, Envelope cause, Guid runId, Guid joined) =>
        work.Send(
            ContractOutgoing.Publish(
                new RunAccepted { RunId = runId, JoinedRunId = joined },
                envelopes.CausedBy(cause) with
                {
                    RunId = runId,
                }
            )
        );

    public static IReadOnlyList<Problem> Conflict(Decision decision) =>
        decision.Actions.OfType<RunAction.Publish>().Select(p => p.Message).OfType<RunRejected>().Single().Problems;

    private static CancelStep Stop(RunState run, RunAction.CancelStep stop) =>
        new()
        {
            RunId = run.RunId,
            StepId = stop.StepId,
            Attempt = stop.Attempt,
            Force = stop.Force ? true : null,
        };

    private OutgoingMessage Timer(RunSaga saga, Envelope cause, RunAction.SetTimer set)
    {
        var due = new RunTimerDue
        {
            RunId = saga.CorrelationId,
            Kind = set.Timer.KindName,
            StepId = set.Timer.StepId,
            Attempt = set.Timer.Attempt,
        };
        // The hop limit bounds chains through agents. A run's timers must fire however few hops are left.
        var envelope = Of(saga, cause) with
        {
            HopsLeft = Envelope.DefaultHops,
        };
        return ContractOutgoing.To(Wire.RunsEndpoint, due, envelope) with
        {
            Delay = set.Delay,
            Token = set.Timer.Token(saga.CorrelationId),
        };
    }

    private static void Send(IUnitOfWork work, string endpoint, object message, Envelope envelope) =>
        work.Send(ContractOutgoing.To(endpoint, message, envelope) with { Ordered = true, Urgent = message is CancelStep });

    private Envelope Step(RunSaga saga, Envelope cause, string stepId, int attempt, DateTimeOffset? deadline) =>
        Of(saga, cause) with
        {
            StepId = stepId,
            Attempt = attempt,
            Deadline = deadline,
        };

    /// <summary>Creates an envelope that is caused by the current message, with the transaction id, tenant and hops of the run's submission.</summary>
    private Envelope Of(RunSaga saga, Envelope cause) =>
        envelopes
            .CausedBy(
                cause with
                {
                    TransactionId = saga.TransactionId,
                    Tenant = saga.Tenant,
                    HopsLeft = saga.Hops,
                    RunId = saga.CorrelationId,
                    StepId = null,
                    Attempt = null,
                }
            )
            .InTraceOf(saga.TraceParent);
}
