using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;
using static Coordination.Workers.SdkObjects;

namespace Coordination.Workers;

/// <summary>Reads what a provider bills for an answer, from the SDK's usage and from what its adapter leaves in the raw response.</summary>
internal static class ProviderUsage
{
    /// <summary>The additional count by which a client without typed contents reports a provider's tool that is billed apart.</summary>
    public const string HostedTools = "HostedTools";

    /// <summary>Where OpenAI's two formats, Anthropic and gateways in front of it report tokens written to the cache.</summary>
    private static readonly string[][] CacheWrites =
    [
        ["prompt_tokens_details", "cache_write_tokens"],
        ["input_tokens_details", "cache_write_tokens"],
        ["cache_creation_input_tokens"],
    ];

    private static readonly string[] StandardTiers = ["default", "standard", "auto", "on_demand"];

    /// <summary>Completes the response's usage, so that its output includes reasoning. Returns null if the provider has reported none, or only zeros.</summary>
    /// <param name="response">The answer.</param>
    /// <param name="raws">The SDK's response, or the events of its stream.</param>
    /// <param name="http">The HTTP response, if it was observed.</param>
    public static ModelUsage? Read(ChatResponse response, IReadOnlyList<object> raws, ResponseTail? http)
    {
        // Anthropic's stream has the details in its first event, and OpenAI's streams have them in their last.
        var carriers = raws.Select(raw => At(raw, "Response") ?? At(raw, "Value", "Message") ?? raw).ToList();
        var json = carriers
            .Select(one => At(one, "Usage") ?? At(one, "Value", "Usage"))
            .OfType<object>()
            .Select(native => native as JsonNode ?? ProviderItems.Write(native)?["json"])
            .Aggregate((JsonNode?)null, BillableParts.Merge);
        var usage = response.Usage ??= FromResponsesFormat(json);
        if (usage is null or { InputTokenCount: null or <= 0, OutputTokenCount: null or <= 0, TotalTokenCount: null or <= 0 })
        {
            return null;
        }

        // Anthropic's adapter lets a zero in the last event replace the counts of the first.
        if (
            raws.Any(raw => At(raw, "Value", "Usage") is not null)
            && OfAnthropic(json) is var whole
            && whole.Input > (usage.InputTokenCount ?? 0)
        )
        {
            (usage.InputTokenCount, usage.CachedInputTokenCount) = (whole.Input, whole.Cached);
        }

        // Gemini counts what its own tools feed back to the model apart from the prompt.
        var fromTools = Count(usage, "ToolUsePromptTokenCount");
        var input = Math.Max(0, usage.InputTokenCount ?? 0) + fromTools;
        // Some gateways leave cache reads out of the input, as Anthropic's own format does.
        input += usage.CachedInputTokenCount > input ? usage.CachedInputTokenCount.Value : 0;
        var output = OutputOf(usage, input);
        (usage.InputTokenCount, usage.OutputTokenCount) = (input, output);
        var contents = response.Messages.SelectMany(message => message.Contents).ToList();
        var searches = Count(usage, "WebSearchRequests") is > 0 and var reported
            ? reported
            : contents.OfType<WebSearchToolCallContent>().DistinctBy(call => call.CallId).Count();
        ModelUsage[] apart =
        [
            .. (In(json, "iterations") as JsonArray ?? [])
                .Where(one => TextIn(one, "type") is not ("message" or "fallback_message"))
                .Select(OfAnthropic),
        ];
        return new ModelUsage(input + apart.Sum(one => one.Input), output + apart.Sum(one => one.Output))
        {
            Iterations = apart,
            Cached = usage.CachedInputTokenCount is > 0 and var cached ? cached : NumberIn(json, "prompt_cache_hit_tokens") ?? 0,
            Written = CacheWrites.Select(path => NumberIn(json, path) ?? 0).Append(Count(usage, "CacheCreationInputTokens")).Max(),
            WrittenForHour = NumberIn(json, "cache_creation", "ephemeral_1h_input_tokens") ?? 0,
            Searches = searches,
            ReportedUsd =
                (In(json, "cost", "total_cost") ?? In(json, "cost")) is JsonValue cost && cost.TryGetValue(out decimal usd) ? usd : null,
            Tier = TierOf(json, carriers),
            IsUncertain = fromTools > 0,
            HasUnpricedParts =
                input == 0
                || (output == 0 && contents.Exists(content => content is TextContent { Text.Length: > 0 } or FunctionCallContent))
                || HasSurcharge(usage, json)
                || contents.Exists(IsBilledApart)
                || (
                    searches == 0
                    && (contents.Exists(CitesTheWeb) || http?.Text.Contains("\"url_citation\"", StringComparison.Ordinal) is true)
                )
                || raws.SelectMany(ItemsOf).Any(IsUnpriced)
                || carriers.Exists(HasGeminiSurcharge),
        };
    }

    /// <summary>Adds a stream's report of usage to the earlier ones. A report that counts the prompt again is cumulative, and replaces their lower counts.</summary>
    public static UsageDetails Combine(UsageDetails? earlier, UsageDetails next)
    {
        var sum = new UsageDetails();
        if (earlier is not null && !(earlier.InputTokenCount > 0 && next.InputTokenCount > 0))
        {
            sum.Add(earlier);
        }

        sum.Add(next);
        sum.InputTokenCount = Larger(sum.InputTokenCount, earlier?.InputTokenCount);
        sum.OutputTokenCount = Larger(sum.OutputTokenCount, earlier?.OutputTokenCount);
        sum.CachedInputTokenCount = Larger(sum.CachedInputTokenCount, earlier?.CachedInputTokenCount);
        sum.TotalTokenCount = Larger(sum.TotalTokenCount, earlier?.TotalTokenCount);
        return sum;

        static long? Larger(long? one, long? other) => one is null || other > one ? other : one;
    }

    /// <summary>Anthropic counts the cache apart from the input.</summary>
    private static ModelUsage OfAnthropic(JsonNode? usage)
    {
        var (cached, written) = (Of("cache_read_input_tokens"), Of("cache_creation_input_tokens"));
        return new(Of("input_tokens") + cached + written, Of("output_tokens"))
        {
            Cached = cached,
            Written = written,
            WrittenForHour = Of("cache_creation", "ephemeral_1h_input_tokens"),
        };

        long Of(params ReadOnlySpan<string> path) => Math.Clamp(NumberIn(usage, path) ?? 0, 0, int.MaxValue);
    }

    /// <summary>Returns the output items of Responses and the content blocks of Anthropic, from an SDK's response or event.</summary>
    private static IEnumerable<object> ItemsOf(object raw) =>
        (At(raw, "Item") ?? At(raw, "Value", "ContentBlock")) is { } item
            ? [item]
            : (At(raw, "OutputItems") ?? At(raw, "Content")) as IEnumerable<object> ?? [];

    private static bool IsUnpriced(object item) =>
        ProviderItems.Write(item)?["json"] is { } json && BillableParts.IsUnpricedItem(TextIn(json, "type"), TextIn(json, "name"));

    /// <summary>Gemini and xAI count reasoning apart from the output, which shows in the total. OpenAI and Anthropic include it.</summary>
    private static long OutputOf(UsageDetails usage, long input)
    {
        var (output, reasoning) = (Math.Max(0, usage.OutputTokenCount ?? 0), usage.ReasoningTokenCount ?? 0);
        return input > 0 && usage.TotalTokenCount - input is { } rest && rest > output ? rest
            : reasoning > output ? output + reasoning
            : output;
    }

    /// <summary>The adapter of the Responses API drops the usage of a stream that ends incomplete or failed.</summary>
    private static UsageDetails? FromResponsesFormat(JsonNode? usage) =>
        NumberIn(usage, "total_tokens") is { } total && NumberIn(usage, "input_tokens") is { } input
            ? new UsageDetails
            {
                InputTokenCount = input,
                OutputTokenCount = NumberIn(usage, "output_tokens"),
                TotalTokenCount = total,
                CachedInputTokenCount = NumberIn(usage, "input_tokens_details", "cached_tokens"),
                ReasoningTokenCount = NumberIn(usage, "output_tokens_details", "reasoning_tokens"),
            }
            : null;

    private static string? TierOf(JsonNode? usage, List<object> carriers)
    {
        var named =
            TextIn(usage, "service_tier")
            ?? carriers
                .Select(one =>
                    TextAt(one, "ServiceTier") ?? TextAt(one, "UsageMetadata", "ServiceTier") ?? TextAt(one, "UsageMetadata", "TrafficType")
                )
                .LastOrDefault(tier => !string.IsNullOrEmpty(tier));
        var tier = named?.ToLowerInvariant().Replace("on_demand_", "", StringComparison.Ordinal);
        return
            tier is null || StandardTiers.Contains(tier, StringComparer.Ordinal) || tier.EndsWith("unspecified", StringComparison.Ordinal)
            ? null
            : tier;
    }

    private static bool HasSurcharge(UsageDetails usage, JsonNode? json) =>
        usage.AdditionalCounts?.Any(count => count.Value > 0 && count.Key.Contains("Audio", StringComparison.Ordinal)) is true
        || Count(usage, HostedTools) > 0
        || BillableParts.HasUnpricedUsage(json);

    private static bool HasGeminiSurcharge(object response) =>
        At(response, "Candidates", "0", "GroundingMetadata", "WebSearchQueries", "0") is not null
        || (At(response, "UsageMetadata", "PromptTokensDetails") as IEnumerable<object>)?.Any(part => TextAt(part, "Modality") == "AUDIO")
            is true;

    /// <summary>In Chat Completions, only its citations show that a model has searched. The SDK drops them from a stream.</summary>
    private static bool CitesTheWeb(AIContent content) =>
        content.Annotations?.Any(note => note is CitationAnnotation { Url: not null }) is true;

    private static bool IsBilledApart(AIContent content) =>
        content is CodeInterpreterToolCallContent or ImageGenerationToolCallContent
        || (content is DataContent media && (media.HasTopLevelMediaType("image") || media.HasTopLevelMediaType("audio")));

    private static long Count(UsageDetails usage, string name) => usage.AdditionalCounts?.GetValueOrDefault(name) ?? 0;
}
