namespace Coordination.Workers;

/// <summary>The result of <see cref="AgentContext.VoteAsync{T}"/>.</summary>
/// <typeparam name="T">The enum whose members were the options.</typeparam>
public sealed record BallotChoice<T>
    where T : struct, Enum
{
    /// <summary>The option that the voters, the arbiter or people chose; null if the ballot ended without a decision.</summary>
    public required T? Choice { get; init; }

    /// <summary>
    /// How the voting ended: DECIDED, SPLIT, NO_QUORUM, VETOED, DISSENT_ESCALATED or CANCELLED. Act on <see cref="Choice"/> instead, because people
    /// may settle a split, or reject what the voters decided.
    /// </summary>
    public required string Outcome { get; init; }

    /// <summary>Identifies the ballot for <see cref="BallotClient"/> and for operators. Its decision authorizes no effect.</summary>
    public required Guid BallotId { get; init; }
}
