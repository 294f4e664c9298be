namespace Coordination.Workers;

/// <summary>What an effect takes from the limits of its guard. <see cref="AllowanceGate"/> adds it to what earlier effects have taken.</summary>
/// <param name="Kind">The kind of the required fact.</param>
/// <param name="Taken">The call's share of each limit.</param>
/// <param name="Limits">The limits of each fact that matches the call, in the order of <paramref name="Taken"/>; null if the call needs none.</param>
/// <param name="Caller">The tool's name as its caller knows it.</param>
/// <param name="Stop">The verdict if no fact has enough left.</param>
internal sealed record GuardedAmounts(string Kind, Share[] Taken, Share[][]? Limits, string Caller, FactVerdict Stop)
{
    /// <summary>The effects of the <c>OncePer</c> period that the gate has counted. The intent is committed only if there is no other; null if any may be.</summary>
    public string[]? Counted { get; init; }

    public string[] AllowancesOfLimits => [.. (Limits ?? []).SelectMany(fact => fact).SelectMany(limit => limit.Allowances).Distinct()];
}

/// <summary>An amount that a call takes or a fact allows. The journal stores its JSON.</summary>
/// <param name="Allowances">One digest for each combination of the values that must be equal.</param>
/// <param name="Amount">Zero or more.</param>
internal sealed record Share(string[] Allowances, decimal Amount);
