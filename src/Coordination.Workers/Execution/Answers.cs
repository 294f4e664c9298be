using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Builds the messages that carry a step's replies to the run, and votes to the ballot.</summary>
internal sealed class Answers(EnvelopeFactory envelopes, WorkerIdentity identity, ILogger<Answers> logger)
{
    /// <summary>Builds the reply's message. A reply that is too large, or a question that the host would refuse, becomes a failure.</summary>
    public OutgoingMessage Of(StepCommand command, Envelope asked, ref StepReply reply, AgentRegistration agent)
    {
        if (reply.Message is InputRequired question && ProblemsOf(question) is [var problem, ..])
        {
            var refusal = new PermanentFailure(
                $"The question cannot be asked ({problem.Path}): {problem.Message}",
                ReasonCode.ContractInvalid
            );
            var verdict = new Verdict(FailureClass.Permanent, ReasonCode.ContractInvalid, refusal.Message);
            reply = AttemptFailures.Fail(logger, agent, command, verdict, refusal);
        }

        try
        {
            return To(command, asked, agent, reply.Message);
        }
        catch (ArgumentException exception)
        {
            var verdict = new Verdict(
                FailureClass.Permanent,
                ReasonCode.ContractInvalid,
                "The step's result is too large for a message. Store large values elsewhere, and return references."
            );
            reply = AttemptFailures.Fail(logger, agent, command, verdict, exception);
            return To(command, asked, agent, reply.Message);
        }
    }

    // The agent's own values may hold what no message can, such as U+0000.
    private static IReadOnlyList<Problem> ProblemsOf(InputRequired question) =>
        question is { Subject: null, DefaultAnswer: null } ? ContractRules.Check(question) : ContractReader.Check(question);

    /// <summary>Adds a progress report to the unit of work. A vote reports nothing, because it belongs to no step.</summary>
    public void Report(IUnitOfWork work, StepClaim claim, AgentRegistration agent, ProgressReport report)
    {
        if (claim.Command is not VoteCommand)
        {
            work.Send(To(claim.Command, claim.Envelope, agent, report.Of(claim.Command)));
        }
    }

    private OutgoingMessage To(StepCommand command, Envelope asked, AgentRegistration agent, object message) =>
        command is VoteCommand vote
            // A ballot is not a run: its id is the message's group id and appears in no header.
            ? ContractOutgoing.To(Wire.BallotsEndpoint, message, envelopes.CausedBy(asked) with { Sender = identity.As(agent.Type) }) with
            {
                GroupId = vote.BallotId,
            }
            : ContractOutgoing.To(Wire.RunsEndpoint, message, EnvelopeOf(command, asked, agent));

    private Envelope EnvelopeOf(StepCommand command, Envelope asked, AgentRegistration agent) =>
        envelopes.CausedBy(asked) with
        {
            RunId = command.RunId,
            StepId = command.StepId,
            Attempt = command.Attempt,
            Sender = identity.As(agent.Type),
        };
}
