namespace Coordination.Workers;

/// <summary>
/// Identifies the decision that authorizes an effect. It authorizes one effect, with exactly the arguments of the option that was voted on. The decision is looked up
/// when the effect is executed.
/// </summary>
/// <param name="BallotId">The decided ballot.</param>
/// <param name="Option">The chosen option.</param>
public sealed record DecisionToken(Guid BallotId, string Option);
