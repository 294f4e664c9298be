using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Builds the messages that carry a step's replies to the run, and votes to the ballot.</summary>
internal sealed class Answers(EnvelopeFactory envelopes, WorkerIdentity identity, ILogger<Answers> logger)
{
    /// <summary>Builds the reply's message. A reply that is too large becomes a failure.</summary>
    public OutgoingMessage Of(StepOrder order, Envelope asked, ref StepAnswer answer, AgentRegistration agent)
    {
        try
        {
            return To(order, asked, agent, answer.Message);
        }
        catch (ArgumentException exception)
        {
            var verdict = new Verdict(FailureClass.Permanent, ReasonCode.ContractInvalid, "The step's result is too large for a message.");
            answer = AttemptFailures.Fail(logger, agent, order, verdict, exception);
            return To(order, asked, agent, answer.Message);
        }
    }

    /// <summary>Adds a progress report to the unit of work. A vote reports nothing, because it belongs to no step.</summary>
    public void Report(IUnitOfWork work, StepClaim claim, AgentRegistration agent, ProgressReport report)
    {
        if (claim.Order is not VoteOrder)
        {
            work.Send(To(claim.Order, claim.Envelope, agent, report.Of(claim.Order)));
        }
    }

    private OutgoingMessage To(StepOrder order, Envelope asked, AgentRegistration agent, object message) =>
        order is VoteOrder vote
            // A ballot is not a run: its id is the message's group id and appears in no header.
            ? ContractOutgoing.To(Wire.BallotsEndpoint, message, envelopes.CausedBy(asked) with { Sender = identity.As(agent.Type) }) with
            {
                GroupId = vote.BallotId,
            }
            : ContractOutgoing.To(Wire.RunsEndpoint, message, EnvelopeOf(order, asked, agent));

    private Envelope EnvelopeOf(StepOrder order, Envelope asked, AgentRegistration agent) =>
        envelopes.CausedBy(asked) with
        {
            RunId = order.RunId,
            StepId = order.StepId,
            Attempt = order.Attempt,
            Sender = identity.As(agent.Type),
        };
}
