using System.Collections.Immutable;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Applies what the <see cref="Tally"/> does not know. To the tally, a voter that has failed is silent, and a family is what the host's settings declare.
/// A strict ballot goes to people if:
/// <list type="number">
/// <item>a veto holder or an expert has not voted in the last round. A voter that hangs or crashes reports no failure, so its silence counts too;</item>
/// <item>the winner's voters have too few families, once those whose votes came from one model are merged.</item>
/// </list>
/// It stays open while an outstanding reply could change that. Pure.
/// </summary>
internal static class Safeguards
{
    /// <summary>Counts the current round of a ballot.</summary>
    public static TallyResult Count(BallotState state, bool deadlinePassed)
    {
        var ballot = state.Opening.Ballot(state.Asked, deadlinePassed);
        var votes = Debate.Effective(state.Votes, state.Round, state.Opening.Evidence, deadlinePassed);
        var result = Tally.Decide(ballot, votes);
        var failures = StandingFailures(state);
        var remarks = failures.Select(failure => $"{failure.Voter} could not vote ({failure.Reason}): counts as silent.");
        result = result with { Explanation = result.Explanation.InsertRange(result.Explanation.Length - 1, remarks) };
        if (
            state.Opening.IsStrict is not true
            || result.Outcome is not (BallotOutcome.Decided or BallotOutcome.Split or BallotOutcome.NoQuorum)
        )
            return result;

        var expected = deadlinePassed ? [] : state.Expected.ToHashSet(StringComparer.Ordinal);
        var blockers = ballot.Electorate.Where(ballot.MayBlock).Select(elector => elector.Voter).ToList();
        if (blockers.Exists(expected.Contains))
            return Open(result);
        if (blockers.FindAll(voter => !state.Votes.Any(vote => vote.Voter == voter && vote.Round == state.Round)) is [_, ..] unheard)
            return Escalated(result, $"A person decides: {string.Join(", ", unheard)} could have blocked a decision, and did not vote.");
        if (result.Option is not { } winner)
            return result;

        var counted = new CountedVotes(ballot, votes);
        var supporters = ObservedFamilies.Of(ballot.Electorate.Where(elector => counted.ChoiceOf(elector) == winner), state.Votes);
        return supporters.Count >= ballot.Rule.Diversity ? result
            : expected.Count > 0 ? Open(result)
            : Escalated(
                result,
                [
                    .. supporters.Warnings,
                    $"A person decides: {winner} needs {ballot.Rule.Diversity} model families, and has {supporters.Count}.",
                ]
            );
    }

    /// <summary>Returns the latest failure of each voter that has not voted since.</summary>
    public static List<FailedVote> StandingFailures(BallotState state) =>
        [
            .. (state.Failures ?? [])
                .GroupBy(failure => failure.Voter, StringComparer.Ordinal)
                .Select(own => own.Last())
                .Where(failure => !state.Votes.Any(vote => vote.Voter == failure.Voter && vote.Round > failure.Round))
                .OrderBy(failure => failure.Voter, StringComparer.Ordinal),
        ];

    private static TallyResult Open(TallyResult result) => result with { Outcome = BallotOutcome.Open, Option = null };

    private static TallyResult Escalated(TallyResult result, params ImmutableArray<string> reasons)
    {
        var isDecided = result.Outcome == BallotOutcome.Decided;
        return result with
        {
            Outcome = isDecided ? BallotOutcome.NoQuorum : result.Outcome,
            Option = null,
            IsEscalated = true,
            // The tally's last sentence announces the decision.
            Explanation = [.. result.Explanation.SkipLast(isDecided ? 1 : 0), .. reasons],
        };
    }
}
