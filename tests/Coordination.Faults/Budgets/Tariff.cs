using System.Runtime.InteropServices;

namespace Coordination.Faults.Budgets;

/// <summary>The suite's own arithmetic of prices and estimates, in millionths of a US dollar.</summary>
internal static class Tariff
{
    public const string Small = "gpt-4.1-mini";
    public const string Large = "gpt-4.1";
    public const int MaxOutput = 50;

    /// <summary>A prompt with its framing.</summary>
    private const int PromptBytes = 1_200 + 16;

    public static long Of(string model, long input, long output) => (model == Large ? 2 : 1) * (input + 4 * output);

    /// <summary>The documented estimate: a token for three bytes, or for each byte under a strict budget, plus the longest output.</summary>
    public static Cost Estimate(string model, bool isStrict)
    {
        var input = isStrict ? PromptBytes : (PromptBytes + 2) / 3;
        return new Cost(Of(model, input, MaxOutput), input + MaxOutput, Calls: 1, Estimated: 1);
    }
}

/// <summary>A sum over paid calls.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Cost(long Usd, long Tokens, long Calls, long Unknown = 0, long Estimated = 0)
{
    public static Cost Sum(IEnumerable<Cost> costs) =>
        costs.Aggregate(
            default(Cost),
            (a, b) => new(a.Usd + b.Usd, a.Tokens + b.Tokens, a.Calls + b.Calls, a.Unknown + b.Unknown, a.Estimated + b.Estimated)
        );
}
