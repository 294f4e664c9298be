using System.Globalization;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

internal enum SkipReason
{
    NotPricedByToken,

    /// <summary>Price lists also write 0 for an unknown price, a subscription, or billing by another unit.</summary>
    PricedZero,
}

/// <summary>One entry of a price file. It has a price, a reason to skip it, or a problem.</summary>
internal sealed record PriceEntry(string Name)
{
    private const int MaxTiers = 8;

    private static readonly string[] LocalProviders = ["ollama", "ollama_chat", "lmstudio", "lm_studio"];

    public ModelPrice? Price { get; init; }
    public SkipReason? Skipped { get; init; }
    public string? Problem { get; init; }

    /// <summary>The two parts of the name, in the format of models.dev.</summary>
    public string? Provider { get; init; }
    public string? Model { get; init; }

    public static string Normalized(string name) => name.Trim().ToLowerInvariant();

    public static bool IsNamedFree(string name) =>
        name.EndsWith(":free", StringComparison.Ordinal) || name.EndsWith("-free", StringComparison.Ordinal);

    /// <summary>Validates the name and the JSON value, and turns a <see cref="FormatException"/> of <paramref name="read"/> into the entry's problem.</summary>
    public PriceEntry Read(JsonElement value, Func<PriceEntry, PriceEntry> read)
    {
        try
        {
            return Name.Length is 0 or > 200 || Model is "" || Name.Any(char.IsControl)
                    ? this with
                    {
                        Problem = "its name must be 1 to 200 printable characters",
                    }
                : value.ValueKind != JsonValueKind.Object ? this with { Problem = "it must be a JSON object" }
                : read(this);
        }
        catch (FormatException fault)
        {
            return this with { Problem = fault.Message };
        }
    }

    /// <summary>Builds the price from the rates for ordinary prompts and the tiers for longer ones.</summary>
    /// <exception cref="FormatException">A required rate is missing, or the tiers contradict each other.</exception>
    public PriceEntry Priced(Rates rates, IEnumerable<(long Above, Rates Rates)> tiers, int? maxOutput, string? provider, bool hasOutput)
    {
        var ordered = tiers.Distinct().OrderBy(tier => tier.Above).ToList();
        if (rates is { Input: null, Output: null })
            return this with { Skipped = SkipReason.NotPricedByToken };
        if (rates.Input is not { } input || (rates.Output ?? (hasOutput ? (long?)null : 0)) is not { } output)
            throw new FormatException($"it has no {(rates.Input is null ? "input" : "output")} price");
        if (ordered.Count > MaxTiers || ordered.DistinctBy(tier => tier.Above).Count() < ordered.Count)
            throw new FormatException($"it must have at most {MaxTiers} tiers, each with its own threshold");
        var isLocal =
            LocalProviders.Contains(provider, StringComparer.OrdinalIgnoreCase) && !Name.EndsWith("cloud", StringComparison.Ordinal);
        var isFree = input == 0 && output == 0 && (isLocal || IsNamedFree(Name));
        if (!isFree && (input == 0 || (output == 0 && hasOutput)))
            return this with { Skipped = SkipReason.PricedZero };
        var price = new ModelPrice(input, output)
        {
            CachedInputPerMillion = Known(rates.CacheRead),
            CacheWritePerMillion = Known(rates.CacheWrite),
            HourCacheWritePerMillion = Known(rates.HourCacheWrite),
        };
        price = WithTiers(price, ordered) with { MaxOutputTokens = maxOutput };
        return price.Problem is { } problem ? throw new FormatException(problem) : this with { Price = price };
    }

    /// <summary>A tier inherits the rates that it omits. An inherited cache rate keeps its ratio to the input rate.</summary>
    private static ModelPrice WithTiers(ModelPrice below, List<(long Above, Rates Rates)> tiers)
    {
        if (tiers is not [var (above, rates), .. var higher])
            return below;
        var input = Known(rates.Input) ?? below.InputPerMillion;
        var price = new ModelPrice(input, Known(rates.Output) ?? below.OutputPerMillion)
        {
            CachedInputPerMillion = Known(rates.CacheRead) ?? Scaled(below.CachedInputPerMillion),
            CacheWritePerMillion = Known(rates.CacheWrite) ?? Scaled(below.CacheWritePerMillion),
            HourCacheWritePerMillion = Known(rates.HourCacheWrite) ?? Scaled(below.HourCacheWritePerMillion),
        };
        return price == below
            ? WithTiers(below, higher)
            : below with
            {
                LongContext = new LongContextPrice(above, WithTiers(price, higher)),
            };

        long? Scaled(long? rate) =>
            rate is { } known && below.InputPerMillion > 0
                ? (long)Math.Min(Math.Ceiling((decimal)known * input / below.InputPerMillion), long.MaxValue)
                : rate;
    }

    private static long? Known(long? rate) => rate is 0 ? null : rate;
}

/// <summary>The rates that a file lists, in the unit of <see cref="ModelPrice"/>.</summary>
internal sealed record Rates(long? Input, long? Output, long? CacheRead, long? CacheWrite, long? HourCacheWrite = null);

/// <summary>Reads the members of an entry. A null counts as absent, and an invalid value throws a <see cref="FormatException"/> that names it.</summary>
internal static class PriceMembers
{
    public static JsonElement? Member(this JsonElement entry, string name) =>
        entry.ValueKind == JsonValueKind.Object && entry.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    public static string? Word(this JsonElement entry, string name) =>
        entry.Member(name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    public static List<JsonElement> Objects(this JsonElement entry, string name) =>
        entry.Member(name) is not { } list ? []
        : list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(item => item.ValueKind == JsonValueKind.Object)
            ? [.. list.EnumerateArray()]
        : throw new FormatException($"{name} must be an array of objects");

    /// <summary>Reads US dollars per <paramref name="tokens"/> tokens. Rounding never makes a positive price free.</summary>
    public static long? Rate(this JsonElement entry, string name, int tokens)
    {
        if (entry.Member(name) is not { } value)
            return null;
        var usd = Number(value, name);
        var perMillion = usd * (1e6 / tokens);
        return perMillion > 1e6 ? throw Invalid(name, value, "is more than $1,000,000 per million tokens")
            : usd == 0 ? 0
            : Math.Max(1, (long)Math.Round(perMillion * 1e6));
    }

    /// <summary>Reads a limit in tokens, for which lists write 0 if it is unknown.</summary>
    public static int? Limit(this JsonElement entry, string name) =>
        entry.Member(name) is { } value && Count(value, name) is > 0 and var limit ? limit : null;

    public static int Count(JsonElement value, string name) =>
        Number(value, name) is <= int.MaxValue and var count && double.IsInteger(count)
            ? (int)count
            : throw Invalid(name, value, "is not a number of tokens");

    private static double Number(JsonElement value, string name) =>
        !double.TryParse(
            value.ValueKind == JsonValueKind.String ? value.GetString() : value.GetRawText(),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var number
        ) || double.IsNaN(number)
            ? throw Invalid(name, value, "is not a number")
        : number < 0 ? throw Invalid(name, value, "is negative")
        : number;

    private static FormatException Invalid(string name, JsonElement value, string fault) =>
        new($"{Text.Bounded(name, 100)} {fault}: {Text.Bounded(value.GetRawText(), 40)}");
}
