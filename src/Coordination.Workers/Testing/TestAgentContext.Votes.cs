using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Prepared results of votes.
public sealed partial class TestAgentContext
{
    /// <summary>Creates the result of a vote, to put into <see cref="Runs"/> under the vote's name.</summary>
    /// <param name="choice">The chosen option; null for a ballot without a decision.</param>
    /// <param name="outcome">How the voting ended. By default it is DECIDED with a choice, and SPLIT without one.</param>
    public static RunInfo Voted(Enum? choice, string? outcome = null) =>
        Completed(
            VotePlan.StepId,
            new VoteOutput(
                Guid.CreateVersion7(),
                outcome ?? (choice is null ? ReasonCode.Split : BallotOutcomes.Decided),
                choice?.ToString()
            )
        );
}
