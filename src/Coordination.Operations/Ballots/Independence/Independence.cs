namespace Coordination.Operations;

/// <summary>Measures the voters of one policy. It changes no weight. Pure.</summary>
internal static class Independence
{
    /// <summary>Only accuracies are estimated from fewer ballots.</summary>
    public const int MinBallots = 30;

    public static PolicyIndependence Of(string tenant, string policy, IReadOnlyList<ScoredBallot> ballots)
    {
        var names = ballots.SelectMany(ballot => ballot.Voters.Keys).Distinct().Order(StringComparer.Ordinal).ToList();
        var results = names.ToDictionary(name => name, name => ballots.Select(ballot => ResultOf(ballot, name)).ToArray());
        var pairs = (
            from first in names.Index()
            from second in names.Skip(first.Index + 1)
            select (First: first.Item, Second: second, Errors: new ErrorPair(results[first.Item], results[second]))
        ).ToList();
        var tables = pairs.ConvertAll(pair => pair.Errors);
        var effective = tables.Count > 0 && tables.TrueForAll(IsMeasurable) ? EffectiveVoters(names.Count, tables) : null;
        var quorum = Compare(names, ballots);
        return new(
            tenant,
            policy,
            ballots.Count,
            names.ConvertAll(name => AccuracyOf(name, [.. results[name].OfType<bool>()])),
            pairs.ConvertAll(pair => new ErrorCorrelation(
                pair.First,
                pair.Second,
                pair.Errors.Ballots,
                IsMeasurable(pair.Errors) ? ErrorPair.MeanCorrelation([pair.Errors]) : null
            )),
            effective,
            quorum,
            [.. Notes(ballots, names.Count, hasCorrelations: effective is not null, hasComparison: quorum is not null)]
        );
    }

    private static bool? ResultOf(ScoredBallot ballot, string voter) => ballot.Voters.TryGetValue(voter, out var isRight) ? isRight : null;

    private static bool IsMeasurable(ErrorPair pair) => pair is { Ballots: >= MinBallots, HasEnoughErrors: true };

    private static VoterAccuracy AccuracyOf(string voter, bool[] results) =>
        new(voter, results.Length, Intervals.OfShare(results.Count(isRight => isRight), results.Length));

    /// <summary>The effective sample size (Kish 1965), but at most the number of voters.</summary>
    private static ConfidenceInterval EffectiveVoters(int voters, List<ErrorPair> pairs)
    {
        var mean = ErrorPair.MeanCorrelation(pairs);
        return new(At(mean.Value), At(mean.High), At(mean.Low));

        double At(double correlation) => voters / (1 + (voters - 1) * Math.Max(0, correlation));
    }

    /// <summary>Compares the quorum with each voter on the ballots that both have answered. It beats its best member only if it beats them all.</summary>
    private static QuorumComparison? Compare(List<string> names, IReadOnlyList<ScoredBallot> ballots)
    {
        var decided = ballots.Where(ballot => ballot.IsQuorumRight is not null).ToList();
        var advantages = (
            from name in names
            let shared = decided.FindAll(ballot => ballot.Voters.ContainsKey(name))
            where shared.Count >= MinBallots
            let wins = shared.Count(ballot => ballot.IsQuorumRight is true && !ballot.Voters[name])
            let losses = shared.Count(ballot => ballot.IsQuorumRight is false && ballot.Voters[name])
            select (Voter: name, Lead: Intervals.OfDifference(wins, losses, shared.Count, names.Count))
        ).ToList();
        if (advantages.Count == 0 || advantages.Count < names.Count)
            return null;
        var best = advantages.MinBy(one => one.Lead.Value);
        return new(
            decided.Count,
            Intervals.OfShare(decided.Count(ballot => ballot.IsQuorumRight is true), decided.Count),
            best.Voter,
            new(best.Lead.Value, advantages.Min(one => one.Lead.Low), advantages.Min(one => one.Lead.High))
        );
    }

    private static IEnumerable<string> Notes(IReadOnlyList<ScoredBallot> ballots, int voters, bool hasCorrelations, bool hasComparison)
    {
        if (!hasCorrelations)
        {
            yield return "There are too few ballots for the effective number of voters. "
                + $"Each pair needs {MinBallots} in which both have voted, with {ErrorPair.MinOfEach} right and {ErrorPair.MinOfEach} wrong votes of each.";
        }
        if (!hasComparison)
            yield return $"There are too few ballots to compare the quorum with its best member. Each voter needs {MinBallots} that the votes have decided.";
        if (ballots.Count(ballot => ballot.Voters.Count < voters) is > 0 and var incomplete)
        {
            yield return $"{incomplete:N0} of {ballots.Count:N0} ballots lack a vote. "
                + "If a voter misses mainly the easy or the hard cases, for example in a later panel, its figures are biased.";
        }
    }
}
