namespace Coordination.Workers;

/// <summary>Estimates what a call costs before it is made. Pure.</summary>
internal static class Estimates
{
    /// <summary>The output that a call without a limit is expected to have.</summary>
    private const int UsualOutput = 4_096;

    /// <summary>The output that a strict budget assumes if neither the call nor the price names a limit.</summary>
    private const int LongestOutput = 128_000;

    /// <summary>Returns the likely cost, at one token for three bytes of prompt, and the highest, at one token for each byte.</summary>
    public static (Estimate Likely, Estimate Most) Of(long promptBytes, int? maxOutput, ModelPrice? price)
    {
        var likely = (
            Input: (promptBytes + 2) / 3,
            Output: Math.Max(0, maxOutput ?? Math.Min(UsualOutput, price?.MaxOutputTokens ?? UsualOutput))
        );
        var most = (Input: promptBytes, Output: Math.Max(0, maxOutput ?? price?.MaxOutputTokens ?? LongestOutput));
        // Writing to a prompt cache can cost more than plain input.
        var maxUsd = price is null
            ? (long?)null
            : Math.Max(price.Of(most.Input, 0, most.Output), price.Of(most.Input, 0, most.Output, written: most.Input));
        return (
            Bounded(price?.Of(likely.Input, 0, likely.Output), likely.Input + likely.Output),
            Bounded(maxUsd, most.Input + most.Output)
        );
    }

    private static Estimate Bounded(long? usd, long tokens) =>
        new(usd is { } money ? Math.Clamp(money, 0, Money.MaxPerCall) : null, Math.Min(tokens, Money.MaxPerCall));
}
