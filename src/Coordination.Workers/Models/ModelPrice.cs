namespace Coordination.Workers;

/// <summary>What a model costs, in millionths of a US dollar per million tokens: $3 per million is 3,000,000.</summary>
/// <param name="InputPerMillion">For a million tokens read.</param>
/// <param name="OutputPerMillion">For a million tokens written.</param>
public sealed record ModelPrice(long InputPerMillion, long OutputPerMillion)
{
    /// <summary>For a million tokens that the provider read from its prompt cache. Null: they cost <see cref="InputPerMillion"/>.</summary>
    public long? CachedInputPerMillion { get; init; }

    /// <param name="input">All tokens read, including the cached ones.</param>
    /// <param name="cached">The part of them that came from the cache.</param>
    /// <param name="output">Tokens written.</param>
    internal long Of(long input, long cached, long output)
    {
        decimal fromCache = Math.Max(0, Math.Min(cached, input));
        var read = (input - fromCache) * InputPerMillion + fromCache * (CachedInputPerMillion ?? InputPerMillion);
        return (long)Math.Round((read + (decimal)output * OutputPerMillion) / 1_000_000m);
    }
}
