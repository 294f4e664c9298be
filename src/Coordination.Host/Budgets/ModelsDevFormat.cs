using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary>The <c>api.json</c> of models.dev: providers with their models, in US dollars per million tokens.</summary>
internal static class ModelsDevFormat
{
    /// <summary>The prefixes of each maker's own models. The file does not name makers, and some also resell the models of others.</summary>
    private static readonly Dictionary<string, string[]> Makers = new(StringComparer.Ordinal)
    {
        ["alibaba"] = ["qwen", "qwq", "qvq"],
        ["anthropic"] = ["claude"],
        ["cohere"] = ["command", "c4ai"],
        ["deepseek"] = ["deepseek"],
        ["google"] = ["gemini", "gemma"],
        ["minimax"] = ["minimax"],
        ["mistral"] = ["mistral", "ministral", "magistral", "codestral", "devstral", "pixtral", "open-mistral", "open-mixtral"],
        ["moonshotai"] = ["kimi"],
        ["openai"] = ["gpt", "chatgpt", "codex", "o1", "o3", "o4", "text-embedding"],
        ["perplexity"] = ["sonar"],
        ["xai"] = ["grok"],
        ["zai"] = ["glm"],
    };

    public static PriceEntry Read(string provider, string name, JsonElement model)
    {
        (provider, name) = (PriceEntry.Normalized(provider), PriceEntry.Normalized(name));
        return new PriceEntry($"{provider}/{name}") { Provider = provider, Model = name }.Read(
            model,
            entry =>
                model.Member("cost") is { } cost
                    ? entry.Priced(
                        RatesOf(cost, "cost"),
                        TiersOf(cost),
                        model.Member("limit")?.Limit("output"),
                        provider,
                        hasOutput: !name.Contains("embed", StringComparison.Ordinal)
                    )
                    : entry with
                    {
                        Skipped = SkipReason.NotPricedByToken,
                    }
        );
    }

    /// <summary>Returns the price for a model's bare name: its maker's, or the one on which all providers agree. Null if there is neither.</summary>
    public static ModelPrice? PriceWithoutProvider(string model, IReadOnlyList<PriceEntry> listings)
    {
        if (listings.FirstOrDefault(entry => IsMaker(entry.Provider!, model)) is { } own)
            return own.Price;
        var prices = listings.Select(entry => entry.Price is { } price ? price with { MaxOutputTokens = null } : null).Distinct().ToList();
        // A model that is free on a local server is not free everywhere.
        return prices is [{ } agreed] && (agreed.InputPerMillion > 0 || PriceEntry.IsNamedFree(model))
            ? agreed with
            {
                MaxOutputTokens = listings.Max(entry => entry.Price!.MaxOutputTokens),
            }
            : null;
    }

    private static bool IsMaker(string provider, string model) =>
        Makers.TryGetValue(provider, out var prefixes) && prefixes.Any(prefix => model.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Where <c>tiers</c> exists, the older <c>context_over_200k</c> repeats one of them, whatever its real threshold.</summary>
    private static List<(long Above, Rates Rates)> TiersOf(JsonElement cost) =>
        cost.Objects("tiers") is { Count: > 0 } tiers
            ? [.. tiers.Where(tier => tier.Member("tier")?.Word("type") is null or "context").Select(Tier)]
        : cost.Member("context_over_200k") is { } over ? [(200_000, RatesOf(over, "context_over_200k"))]
        : [];

    private static (long Above, Rates Rates) Tier(JsonElement tier) =>
        (tier.Member("tier")?.Limit("size") ?? throw new FormatException("a tier has no tier.size"), RatesOf(tier, "a tier"));

    private static Rates RatesOf(JsonElement cost, string name) =>
        cost.ValueKind == JsonValueKind.Object
            ? new Rates(
                cost.Rate("input", 1_000_000),
                cost.Rate("output", 1_000_000),
                cost.Rate("cache_read", 1_000_000),
                cost.Rate("cache_write", 1_000_000)
            )
            : throw new FormatException($"{name} must be a JSON object");
}
