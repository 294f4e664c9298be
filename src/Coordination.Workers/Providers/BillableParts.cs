using System.Text.Json.Nodes;
using static Coordination.Workers.SdkObjects;

namespace Coordination.Workers;

/// <summary>
/// Lists what a model's price covers. Any other count or output item may be billed apart, so a provider's new feature
/// makes a cost "at least" until it is listed here. Pure.
/// </summary>
internal static class BillableParts
{
    /// <summary>The counts that have a rate, that are part of a count which has one, or that are free.</summary>
    private static readonly HashSet<string> PricedCounts = new(StringComparer.Ordinal)
    {
        "prompt_tokens",
        "completion_tokens",
        "input_tokens",
        "output_tokens",
        "total_tokens",
        "text_tokens",
        "reasoning_tokens",
        "thinking_tokens",
        "accepted_prediction_tokens",
        "rejected_prediction_tokens",
        "cached_tokens",
        "cache_write_tokens",
        "ttl_30m_tokens",
        "cache_read_input_tokens",
        "cache_creation_input_tokens",
        "ephemeral_5m_input_tokens",
        "ephemeral_1h_input_tokens",
        "prompt_cache_hit_tokens",
        "prompt_cache_miss_tokens",
        "web_search_requests",
        "web_fetch_requests",
    };

    /// <summary>The output items, content blocks and tools of Anthropic that cost only tokens or searches.</summary>
    private static readonly HashSet<string> PricedItems = new(StringComparer.Ordinal)
    {
        "message",
        "text",
        "output_text",
        "refusal",
        "reasoning",
        "thinking",
        "redacted_thinking",
        "compaction",
        "function_call",
        "custom_tool_call",
        "computer_call",
        "local_shell_call",
        "shell_call",
        "apply_patch_call",
        "tool_use",
        "web_search_call",
        "web_search",
        "web_search_tool_result",
        "web_fetch",
        "web_fetch_tool_result",
        "mcp_call",
        "mcp_list_tools",
        "mcp_approval_request",
        "mcp_tool_use",
        "mcp_tool_result",
        "tool_search_call",
        "tool_search_output",
        "tool_search_tool_regex",
        "tool_search_tool_bm25",
        "tool_search_tool_result",
    };

    public static bool IsUnpricedItem(string? type, string? name) =>
        type is not null && !PricedItems.Contains(type == "server_tool_use" ? name ?? "" : type);

    /// <summary>Anthropic charges more for its fast mode and for US inference, and an advisor or a fallback is another model.</summary>
    public static bool HasUnpricedUsage(JsonNode? usage) =>
        HasUnpricedCount(usage, name: "", owner: "")
        || TextIn(usage, "speed") is not (null or "standard")
        || TextIn(usage, "inference_geo") == "us"
        || (In(usage, "iterations") as JsonArray ?? []).Any(one =>
            TextIn(one, "type") is not ("message" or "compaction") || NumberIn(one, "input_tokens") is null
        );

    /// <summary>Adds a stream's later report of usage. Counts are cumulative, so none falls, although some proxies send zeros.</summary>
    public static JsonNode? Merge(JsonNode? earlier, JsonNode? later)
    {
        if (earlier is JsonObject known && later is JsonObject added)
        {
            var merged = known.DeepClone();
            foreach (var (name, value) in added)
            {
                merged[name] = Merge(known[name], value);
            }

            return merged;
        }

        var isLower = later is null || AmountOf(later) < AmountOf(earlier) || (later as JsonArray)?.Count < (earlier as JsonArray)?.Count;
        return (isLower ? earlier : later)?.DeepClone();
    }

    private static bool HasUnpricedCount(JsonNode? node, string name, string owner) =>
        node switch
        {
            // Compatible servers also report their charge and their speed.
            _ when name.Split('_').Any(word => word is "cost" or "time" or "ms" or "sec" or "latency") => false,
            JsonObject members => members.Any(member => HasUnpricedCount(member.Value, member.Key, name)),
            JsonArray items => items.Any(item => HasUnpricedCount(item, name, owner)),
            _ => AmountOf(node) > 0 && !PricedCounts.Contains(name) && (owner, name) is not ("prompt_tokens_details", "image_tokens"),
        };

    private static double? AmountOf(JsonNode? node) => node is JsonValue value && value.TryGetValue(out double amount) ? amount : null;
}
