namespace Coordination.Contracts.V1;

/// <summary>The wire value for successful voting. The other outcomes are the reason codes of the same names.</summary>
public static class BallotOutcomes
{
    /// <summary>The voters reached a decision.</summary>
    public const string Decided = "DECIDED";
}
