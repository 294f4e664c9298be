using Coordination.Sagas.Consensus;

namespace Coordination.Operations;

/// <summary>Who was right in a ballot whose right option was reported. Pure.</summary>
/// <param name="Voters">The voters that chose an option in the first round, and whether that was the right one.</param>
/// <param name="IsQuorumRight">Null if the votes did not decide.</param>
internal sealed record ScoredBallot(IReadOnlyDictionary<string, bool> Voters, bool? IsQuorumRight)
{
    /// <summary>Returns null for a record without a report.</summary>
    /// <param name="record">At least the lines of the kinds <c>vote</c>, <c>closed</c> and <c>outcome</c>, and the opening if an arbiter was asked.</param>
    /// <param name="options">The names of the ballot's options.</param>
    public static ScoredBallot? Of(IReadOnlyList<BallotRecord> record, IReadOnlyList<string> options)
    {
        if (record.FirstOrDefault(line => line.Kind == BallotRecordKind.Outcome)?.RightOf(options) is not { } right)
            return null;
        // The arbiter is no member of the quorum.
        var arbiter = record[0].Opening?.Arbiter?.Elector.Voter;
        // A ballot closes early when the first votes agree. Without the late votes, a slow voter would be judged only on the disputed cases.
        var votes = record
            .Select(line => line.Vote)
            .OfType<RecordedVote>()
            .Where(vote => vote.Cast.Round == 1 && (CountedVotes.IsValid(vote.Treatment) || vote.Treatment == VoteTreatment.Late))
            .Select(vote => vote.Cast)
            .DistinctBy(vote => vote.Voter)
            .Where(vote => vote.Voter != arbiter && options.Contains(vote.Choice));
        var last = record.LastOrDefault(line => line.Close is { Arbiter: false })?.Close;
        return new(
            votes.ToDictionary(vote => vote.Voter, vote => vote.Choice == right, StringComparer.Ordinal),
            last is { Outcome: Contracts.V1.BallotOutcomes.Decided } ? last.Leading == right : null
        );
    }
}
