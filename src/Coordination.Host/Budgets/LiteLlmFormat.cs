using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary>LiteLLM's <c>model_prices_and_context_window.json</c>: one member per model, in US dollars per token.</summary>
internal static partial class LiteLlmFormat
{
    private static readonly string[] SearchSizes = ["low", "medium", "high"];

    public static PriceEntry Read(string name, JsonElement model) =>
        new PriceEntry(PriceEntry.Normalized(name)).Read(
            model,
            entry =>
            {
                // This entry documents the format.
                if (entry.Name == "sample_spec")
                    return entry with { Skipped = SkipReason.NotPricedByToken };
                var rates = RatesOf(model);
                var tiers = Thresholds(model)
                    .Select(thousands => (Above: thousands * 1_000, Rates: RatesOf(model, $"_above_{thousands}k_tokens")))
                    .ToList();
                foreach (var tier in model.Objects("tiered_pricing").Where(tier => tier.Member("range") is not null))
                {
                    var (from, own) = (RangeStart(tier), RatesOf(tier));
                    if (from > 0)
                        tiers.Add((from, own));
                    else
                        rates = new Rates(
                            own.Input ?? rates.Input,
                            own.Output ?? rates.Output,
                            own.CacheRead ?? rates.CacheRead,
                            own.CacheWrite ?? rates.CacheWrite,
                            rates.HourCacheWrite
                        );
                }
                if (
                    (rates.Input is null or 0 && HasOtherUnit(model, "input"))
                    || (rates.Output is null or 0 && HasOtherUnit(model, "output"))
                )
                    return entry with { Skipped = SkipReason.NotPricedByToken };
                var hasOutput =
                    model.Word("mode") is not ("embedding" or "rerank") && !entry.Name.Contains("embed", StringComparison.Ordinal);
                // The older max_tokens is the longest output or the context window, so it is an upper bound either way.
                var priced = entry.Priced(
                    rates,
                    tiers,
                    model.Limit("max_output_tokens") ?? model.Limit("max_tokens"),
                    model.Word("litellm_provider"),
                    hasOutput
                );
                return priced with { Price = priced.Price is { } price ? WithFees(price, model) : null };
            }
        );

    /// <summary>The rates of a service tier apply to ordinary prompts. A search has a price only if the size of its context does not change it.</summary>
    private static ModelPrice WithFees(ModelPrice price, JsonElement model)
    {
        var perQuery = model.Member("search_context_cost_per_query");
        var searches = SearchSizes.Select(size => perQuery?.Rate($"search_context_size_{size}", tokens: 1_000)).Distinct().ToList();
        return price with
        {
            WebSearchPerThousand = searches is [> 0 and var fee] ? fee : null,
            Priority = ServiceTier("_priority"),
            Flex = ServiceTier("_flex"),
        };

        ModelPrice? ServiceTier(string suffix) =>
            RatesOf(model, suffix) is { Input: > 0 and var input, Output: > 0 and var output } rates
                ? new ModelPrice(input, output) { CachedInputPerMillion = rates.CacheRead, CacheWritePerMillion = rates.CacheWrite }
                : null;
    }

    private static Rates RatesOf(JsonElement model, string suffix = "") =>
        new(
            model.Rate($"input_cost_per_token{suffix}", tokens: 1),
            model.Rate($"output_cost_per_token{suffix}", tokens: 1),
            model.Rate($"cache_read_input_token_cost{suffix}", tokens: 1)
                ?? model.Rate($"input_cost_per_token_cache_hit{suffix}", tokens: 1),
            model.Rate($"cache_creation_input_token_cost{suffix}", tokens: 1),
            model.Rate($"cache_creation_input_token_cost_above_1hr{suffix}", tokens: 1)
        );

    private static IEnumerable<long> Thresholds(JsonElement model) =>
        model
            .EnumerateObject()
            .Select(member => Threshold().Match(member.Name))
            .Where(match => match.Success)
            .Select(match => long.Parse(match.Groups["thousands"].Value, CultureInfo.InvariantCulture))
            .Distinct();

    private static int RangeStart(JsonElement tier) =>
        tier.Member("range") is { ValueKind: JsonValueKind.Array } range && range.GetArrayLength() > 0
            ? PriceMembers.Count(range[0], "range")
            : throw new FormatException("a tier's range must be an array such as [0, 128000]");

    /// <summary>Whether the input or the output is billed per image, second, request or the like.</summary>
    private static bool HasOtherUnit(JsonElement model, string side) =>
        model
            .EnumerateObject()
            .Any(member =>
                member.Name.StartsWith($"{side}_cost_per_", StringComparison.Ordinal)
                && !member.Name.StartsWith($"{side}_cost_per_token", StringComparison.Ordinal)
                && member.Value.ValueKind == JsonValueKind.Number
                && member.Value.TryGetDouble(out var cost)
                && cost > 0
            );

    [GeneratedRegex(
        "^(input|output)_cost_per_token_above_(?<thousands>[1-9][0-9]{0,5})k_tokens$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex Threshold();
}
