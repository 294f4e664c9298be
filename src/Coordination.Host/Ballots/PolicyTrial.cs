using Coordination.Sagas.Consensus;

namespace Coordination.Host.Ballots;

/// <summary>What another policy would have made of the votes of a ballot that is over. Pure.</summary>
/// <param name="Was">What its voters decided; null: they did not.</param>
/// <param name="Would">What they would have decided.</param>
/// <param name="Outcome">How the voting would have ended.</param>
/// <param name="Right">What turned out to be right; null where nobody has reported it.</param>
internal sealed record PolicyTrial(string? Was, string? Would, BallotOutcome Outcome, string? Right)
{
    /// <summary>Null for a ballot that cannot be counted again: it was refused, or its voters have debated.</summary>
    public static PolicyTrial? Of(IReadOnlyList<BallotRecord> record, TallyRule rule)
    {
        if (
            record is not [{ Opening: { } opening }, ..]
            || record.Any(line => line.Kind == BallotRecordKind.Debate)
            || record.LastOrDefault(line => line.Decision is not null)?.Decision is not { } decision
        )
            return null;
        opening = opening with { Policy = opening.Policy with { Rule = rule } };
        if (BallotCheck.Faults(opening.Ballot(opening.Seats.Length, deadlinePassed: true)).Count > 0)
            return null;
        var replies = record.Where(IsReply).Select(line => (line.Vote!.Cast, line.Seq)).DistinctBy(reply => reply.Cast.Voter).ToList();
        var state = new BallotState
        {
            Opening = opening,
            Asked = opening.Seats.Length,
            Votes = [.. from reply in replies where VoteFailure.ReasonOf(reply.Cast) is null select SealedVote.Of(reply.Cast, reply.Seq)],
            Failures =
            [
                .. from reply in replies
                let reason = VoteFailure.ReasonOf(reply.Cast)
                where reason is not null
                select new FailedVote(reply.Cast.Voter, Round: 1, reason),
            ],
        };
        var result = Safeguards.Count(state, deadlinePassed: true);
        return new PolicyTrial(
            decision.DecidedBy is "votes" or "arbiter" ? decision.Option : null,
            result.Option,
            result.Outcome,
            record.LastOrDefault(line => line.Report is not null)?.Report?.Right
        );
    }

    private static bool IsReply(BallotRecord line) =>
        line.Vote is { Treatment: var treatment }
        && (CountedVotes.IsValid(treatment) || treatment is VoteTreatment.Late or VoteTreatment.Failed);
}
