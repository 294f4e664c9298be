namespace Coordination.Workers;

/// <summary>What a model costs, in millionths of a US dollar per million tokens: $3 per million is 3,000,000.</summary>
/// <param name="InputPerMillion">The price of a million input tokens.</param>
/// <param name="OutputPerMillion">The price of a million output tokens.</param>
public sealed record ModelPrice(long InputPerMillion, long OutputPerMillion)
{
    /// <summary>The price of a million input tokens from the provider's prompt cache. If null, they cost <see cref="InputPerMillion"/>.</summary>
    public long? CachedInputPerMillion { get; init; }

    /// <param name="input">All input tokens, including the cached ones.</param>
    /// <param name="cached">The part of them that came from the cache.</param>
    /// <param name="output">The output tokens.</param>
    internal long Of(long input, long cached, long output)
    {
        decimal fromCache = Math.Max(0, Math.Min(cached, input));
        var read = (input - fromCache) * InputPerMillion + fromCache * (CachedInputPerMillion ?? InputPerMillion);
        return (long)Math.Round((read + (decimal)output * OutputPerMillion) / 1_000_000m);
    }
}
