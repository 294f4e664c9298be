using System.Globalization;

namespace Coordination.Workers;

/// <summary>A sum over paid calls.</summary>
/// <param name="MicroUsd">The known cost in millionths of a US dollar. It lacks what is unknown of the <paramref name="UnknownCalls"/>.</param>
/// <param name="Tokens">Input and output tokens together.</param>
/// <param name="Calls">The number of calls.</param>
/// <param name="UnknownCalls">Calls whose cost is unknown, wholly or in part, because a price is missing or their usage was not reported.</param>
/// <param name="EstimatedCalls">Calls whose cost is approximate, such as those without usage, which count with the estimate that a budget was charged.</param>
public sealed record Spend(long MicroUsd, long Tokens, long Calls, long UnknownCalls, long EstimatedCalls)
{
    /// <summary>The sum of no calls.</summary>
    public static Spend None { get; } = new(0, 0, 0, 0, 0);

    /// <summary>The known cost in US dollars; null if the cost of no call is known.</summary>
    public decimal? Usd => Calls > 0 && UnknownCalls == Calls && MicroUsd == 0 ? null : Money.Usd(MicroUsd);

    /// <summary>Whether the real cost is higher by an unknown amount.</summary>
    public bool IsPartial => UnknownCalls > 0;

    /// <summary>For example <c>$1.20</c>, <c>about $1.20</c>, <c>at least $1.20</c> or <c>unknown</c>.</summary>
    public override string ToString() =>
        Usd is not { } usd || (usd == 0 && IsPartial) ? "unknown"
        : IsPartial ? $"at least {Money.Format(usd)}"
        : EstimatedCalls > 0 ? $"about {Money.Format(usd)}"
        : Money.Format(usd);

    internal Spend Plus(Spend other) =>
        new(
            MicroUsd + other.MicroUsd,
            Tokens + other.Tokens,
            Calls + other.Calls,
            UnknownCalls + other.UnknownCalls,
            EstimatedCalls + other.EstimatedCalls
        );
}

/// <summary>What a run has cost so far.</summary>
/// <param name="Own">The calls of its own steps and their compensations.</param>
/// <param name="Total">Those, and the calls of its child runs and of the votes on its steps. Detached runs count by themselves.</param>
public sealed record RunCost(Spend Own, Spend Total)
{
    /// <summary>The cost of a run that has made no paid call.</summary>
    public static RunCost None { get; } = new(Spend.None, Spend.None);

    internal static RunCost Parse(string? numbers) =>
        numbers?.Split(' ').Select(one => long.Parse(one, CultureInfo.InvariantCulture)).ToArray() is { Length: 10 } n
            ? new(new(n[0], n[1], n[2], n[3], n[4]), new(n[5], n[6], n[7], n[8], n[9]))
            : None;
}
