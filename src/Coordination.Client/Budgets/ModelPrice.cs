namespace Coordination.Workers;

/// <summary>What a model costs, in millionths of a US dollar per million tokens: $3 per million is 3,000,000.</summary>
/// <param name="InputPerMillion">The price of a million input tokens.</param>
/// <param name="OutputPerMillion">The price of a million output tokens.</param>
public sealed record ModelPrice(long InputPerMillion, long OutputPerMillion)
{
    /// <summary>The price of a million input tokens from the provider's prompt cache. If null, they cost <see cref="InputPerMillion"/>.</summary>
    public long? CachedInputPerMillion { get; init; }

    /// <summary>The price of a million input tokens that the provider writes to its prompt cache. If null, they cost <see cref="InputPerMillion"/>.</summary>
    public long? CacheWritePerMillion { get; init; }

    /// <summary>The price of a million input tokens that the provider writes to a cache that lasts an hour.</summary>
    public long? HourCacheWritePerMillion { get; init; }

    /// <summary>The fee for a thousand web searches that the provider runs: $10 per thousand is 10,000,000.</summary>
    public long? WebSearchPerThousand { get; init; }

    /// <summary>The rates of a call that the provider has answered in its service tier <c>priority</c>.</summary>
    public ModelPrice? Priority { get; init; }

    /// <summary>The rates of a call that the provider has answered in its service tier <c>flex</c>.</summary>
    public ModelPrice? Flex { get; init; }

    /// <summary>The price of a whole call whose prompt is longer than a threshold. It may have a further tier itself.</summary>
    public LongContextPrice? LongContext { get; init; }

    /// <summary>The model's longest response. A strict budget charges it for a call that sets no limit.</summary>
    public int? MaxOutputTokens { get; init; }

    /// <summary>Creates a price from US dollars per million tokens, as providers list them.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A price is negative, or above $1,000,000.</exception>
    public static ModelPrice FromUsd(decimal input, decimal output, decimal? cachedInput = null)
    {
        return new(Micro(input, nameof(input)), Micro(output, nameof(output)))
        {
            CachedInputPerMillion = cachedInput is { } cached ? Micro(cached, nameof(cachedInput)) : null,
        };

        static long Micro(decimal usd, string name) =>
            usd is >= 0 and <= 1_000_000
                ? Money.Micro(usd)
                : throw new ArgumentOutOfRangeException(name, usd, "A price must be from $0 to $1,000,000 per million tokens.");
    }

    /// <summary>What is wrong with this price; null if it is valid.</summary>
    internal string? Problem =>
        new[]
        {
            InputPerMillion,
            OutputPerMillion,
            CachedInputPerMillion,
            CacheWritePerMillion,
            HourCacheWritePerMillion,
            WebSearchPerThousand,
        }.Any(one => one is < 0 or > 1_000_000_000_000)
            ? "a price must be from $0 to $1,000,000 per million tokens"
        : MaxOutputTokens is < 1 ? "the longest output must be at least 1 token"
        : LongContext is { AboveInputTokens: < 1 } or { Price: null }
            ? "a long-context tier needs a price and a threshold of at least 1 token"
        : LongContext?.Price.Problem ?? Priority?.Problem ?? Flex?.Problem;

    /// <summary>Returns the rates for a prompt of this many tokens.</summary>
    internal ModelPrice For(long input) => LongContext is { } tier && input > tier.AboveInputTokens ? tier.Price.For(input) : this;

    /// <param name="input">All input tokens, including those read from and written to the cache.</param>
    /// <param name="cached">The part of them that came from the cache.</param>
    /// <param name="output">The output tokens.</param>
    /// <param name="written">The part of the input that was written to the cache.</param>
    internal long Of(long input, long cached, long output, long written = 0)
    {
        if (LongContext is { } tier && input > tier.AboveInputTokens)
        {
            return tier.Price.Of(input, cached, output, written);
        }

        decimal fromCache = Math.Max(0, Math.Min(cached, input));
        var toCache = Math.Max(0, Math.Min(written, input - fromCache));
        var read =
            (input - fromCache - toCache) * InputPerMillion
            + fromCache * (CachedInputPerMillion ?? InputPerMillion)
            + toCache * (CacheWritePerMillion ?? InputPerMillion);
        return (long)Math.Min(Math.Round((read + (decimal)output * OutputPerMillion) / 1_000_000m), long.MaxValue);
    }
}

/// <summary>A tier of a <see cref="ModelPrice"/> for long prompts.</summary>
/// <param name="AboveInputTokens">The tier applies to calls with more input tokens than this.</param>
/// <param name="Price">The price of all tokens of such a call.</param>
public sealed record LongContextPrice(long AboveInputTokens, ModelPrice Price);
