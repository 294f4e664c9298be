namespace Coordination.Operations;

/// <summary>How independent the voters of each policy have been, judged by the ballots whose right option was reported.</summary>
/// <param name="Days">The ballots were opened within so many days.</param>
/// <param name="IsCutOff">There are more such ballots than the report reads, so it covers the latest.</param>
/// <param name="Policies">One entry for each version of a policy in each tenant.</param>
internal sealed record IndependenceReport(int Days, bool IsCutOff, IReadOnlyList<PolicyIndependence> Policies);

/// <summary>The voters of one policy.</summary>
/// <param name="Tenant">The ballots' tenant.</param>
/// <param name="Policy">Its name and version.</param>
/// <param name="Ballots">The number of ballots whose right option was reported.</param>
/// <param name="Voters">In the order of their names.</param>
/// <param name="Pairs">Each pair of voters once.</param>
/// <param name="EffectiveVoters">How many independent voters would be as informative; null if there are too few ballots.</param>
/// <param name="Quorum">Null if there are too few ballots.</param>
/// <param name="Notes">What the figures lack, and what may bias them.</param>
internal sealed record PolicyIndependence(
    string Tenant,
    string Policy,
    int Ballots,
    IReadOnlyList<VoterAccuracy> Voters,
    IReadOnlyList<ErrorCorrelation> Pairs,
    ConfidenceInterval? EffectiveVoters,
    QuorumComparison? Quorum,
    IReadOnlyList<string> Notes
);

/// <summary>An estimate with its 95 % confidence interval.</summary>
internal sealed record ConfidenceInterval(double Value, double Low, double High);

/// <summary>The share of a voter's first votes that were right. Abstentions and failures do not count.</summary>
internal sealed record VoterAccuracy(string Voter, int Votes, ConfidenceInterval Accuracy);

/// <summary>The correlation of two voters' errors in the ballots in which both have voted; null if there are too few.</summary>
internal sealed record ErrorCorrelation(string First, string Second, int Ballots, ConfidenceInterval? Correlation);

/// <summary>Compares the quorum with its best member, in the ballots that the votes have decided.</summary>
/// <param name="Ballots">The number of these ballots. People, an arbiter or the safe option have settled the others.</param>
/// <param name="Accuracy">The quorum's accuracy in them.</param>
/// <param name="BestVoter">The voter over whom the quorum has the smallest advantage.</param>
/// <param name="Advantage">The quorum's accuracy minus that voter's.</param>
internal sealed record QuorumComparison(int Ballots, ConfidenceInterval Accuracy, string BestVoter, ConfidenceInterval Advantage)
{
    /// <summary><c>better</c> or <c>worse</c> if the interval excludes zero, and otherwise <c>unclear</c>.</summary>
    public string Verdict { get; init; } =
        Advantage.Low > 0 ? "better"
        : Advantage.High < 0 ? "worse"
        : "unclear";
}
