using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Describes a model call by the OpenTelemetry conventions for GenAI.</summary>
internal static class ChatSpan
{
    /// <summary>The size of a message list in a span, in characters. Older messages beyond it are omitted.</summary>
    private const int MaxMessages = 4 * CallSpan.MaxContent;

    public static void Describe(
        Activity span,
        ModelUsage? billed,
        IList<ChatMessage> prompt,
        ChatOptions? options,
        ChatResponse? response,
        bool withContent
    )
    {
        var (usage, finish) = (response?.Usage, response?.FinishReason?.Value);
        span.SetTag("gen_ai.request.max_tokens", options?.MaxOutputTokens is > 0 and var limit ? limit : null)
            .SetTag("gen_ai.request.temperature", (double?)options?.Temperature)
            .SetTag("gen_ai.request.top_p", (double?)options?.TopP)
            .SetTag("gen_ai.request.top_k", (double?)options?.TopK)
            .SetTag("gen_ai.request.seed", options?.Seed)
            .SetTag(
                "gen_ai.output.type",
                options?.ResponseFormat is { } format ? (format is ChatResponseFormatJson ? "json" : "text") : null
            )
            .SetTag("gen_ai.response.id", response?.ResponseId)
            .SetTag("gen_ai.response.model", response?.ModelId)
            .SetTag("gen_ai.response.finish_reasons", finish is null ? null : new[] { finish })
            .SetTag("gen_ai.usage.input_tokens", usage?.InputTokenCount)
            .SetTag("gen_ai.usage.output_tokens", usage?.OutputTokenCount)
            .SetTag("gen_ai.usage.cache_read.input_tokens", usage?.CachedInputTokenCount)
            .SetTag("gen_ai.usage.reasoning.output_tokens", usage?.ReasoningTokenCount);
        if (billed is { Written: > 0 and var written })
        {
            // The conventions have renamed the attribute, and dashboards know either name.
            span.SetTag("gen_ai.usage.cache_write.input_tokens", written).SetTag("gen_ai.usage.cache_creation.input_tokens", written);
        }

        if (withContent)
        {
            span.SetTag(
                    "gen_ai.system_instructions",
                    options?.Instructions is { } text ? $"[{TextPart("text", text).ToJsonString()}]" : null
                )
                .SetTag("gen_ai.input.messages", MessagesOf(prompt, finish: null))
                .SetTag("gen_ai.output.messages", response is null ? null : MessagesOf(response.Messages, finish ?? "stop"));
        }
    }

    private static string MessagesOf(IList<ChatMessage> messages, string? finish)
    {
        var (newest, length) = (new Stack<string>(), 0);
        for (var index = messages.Count - 1; index >= 0 && length < MaxMessages; index--)
        {
            var parts = new JsonArray();
            foreach (var part in messages[index].Contents.Select(PartOf).TakeWhile(_ => length < MaxMessages))
            {
                parts.Add(part);
                length += part.ToJsonString().Length;
            }

            var message = new JsonObject { ["role"] = messages[index].Role.Value, ["parts"] = parts };
            if (finish is not null)
            {
                message["finish_reason"] = finish == ChatFinishReason.ToolCalls.Value ? "tool_call" : finish;
            }

            newest.Push(message.ToJsonString());
        }

        return $"[{string.Join(',', newest)}]";
    }

    private static JsonNode PartOf(AIContent content) =>
        content switch
        {
            TextContent text => TextPart("text", text.Text),
            TextReasoningContent reasoning => TextPart("reasoning", reasoning.Text),
            FunctionCallContent call => new JsonObject
            {
                ["type"] = "tool_call",
                ["id"] = call.CallId,
                ["name"] = call.Name,
                ["arguments"] = ValueOf(call.Arguments),
            },
            FunctionResultContent result => new JsonObject
            {
                ["type"] = "tool_call_response",
                ["id"] = result.CallId,
                ["response"] = ValueOf(result.Result),
            },
            // Images, audio and files are named, not copied.
            _ => new JsonObject { ["type"] = content.GetType().Name },
        };

    private static JsonObject TextPart(string type, string text) => new() { ["type"] = type, ["content"] = Shortened(text) };

    private static JsonNode? ValueOf(object? value)
    {
        try
        {
            var json = JsonSerializer.Serialize(value, AgentJson.Options);
            return json.Length <= CallSpan.MaxContent ? JsonNode.Parse(json) : Shortened(json);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The value's own getters run here, and tracing must not fail the call.
            return null;
        }
    }

    private static string Shortened(string text) =>
        text.Length <= CallSpan.MaxContent
            ? text
            : text[..(CallSpan.MaxContent - (char.IsHighSurrogate(text[CallSpan.MaxContent - 1]) ? 1 : 0))] + "…";
}
