using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;
using static Coordination.Workers.SdkObjects;

namespace Coordination.Gateway;

/// <summary>What <c>ProviderUsage</c> reads from an answer, by the names that the providers' SDKs use.</summary>
internal sealed record WireUsage(JsonNode Usage, string? ServiceTier);

/// <summary>Reads a provider's whole answer, or the events of its stream one by one.</summary>
internal sealed class AnswerReader(WireFormat format)
{
    private readonly StringBuilder finalText = new();
    private readonly List<AIContent> rest = [];
    private readonly List<(long? Index, string? Id, string? Name, StringBuilder Arguments)> calls = [];
    private JsonObject usage = [];
    private string? model;
    private string? tier;
    private int searches;
    private bool hasHostedTool;
    private bool isRefused;

    /// <summary>Null until the provider has ended the answer without an error.</summary>
    public ChatFinishReason? Finish { get; private set; }

    /// <summary>Whether a tool call has begun. The program must not see it, or what follows, before the answer is recorded.</summary>
    public bool HasCall { get; private set; }

    /// <summary>Whether the client must send the answer back for the model to go on.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The text that a client would parse; null if the model has refused, was cut off, or is not done yet.</summary>
    public string? FinalText =>
        HasCall || IsPaused || isRefused || (Finish ?? ChatFinishReason.Stop) != ChatFinishReason.Stop ? null : $"{finalText}";

    /// <summary>Whether the stream has ended inside a tool call's arguments, without a finish reason that explains it.</summary>
    public bool HasCutCall =>
        Finish is null
        && calls.Exists(call => call.Arguments.Length > 0 && WireContents.Call("", "", $"{call.Arguments}").Arguments is null);

    public void ReadWhole(JsonElement answer)
    {
        ReadEnvelope(answer);
        rest.AddRange(
            format == WireFormat.Chat ? WireContents.OfItem(ChoiceOf(answer).At("message"))
            : format == WireFormat.Responses ? answer.At("output").AsItems().SelectMany(WireContents.OfItem)
            : WireContents.Of(answer.At("content"))
        );
    }

    /// <summary>Returns the text or the reasoning that the event adds, if any.</summary>
    public AIContent? ReadEvent(JsonElement data) =>
        format == WireFormat.Chat ? ReadChunk(data)
        : format == WireFormat.Responses ? ReadResponseEvent(data)
        : ReadMessageEvent(data);

    /// <summary>Returns everything that <see cref="ReadEvent"/> has not returned.</summary>
    public ChatResponseUpdate End() =>
        new(
            ChatRole.Assistant,
            [.. rest, .. calls.Select(call => WireContents.Call(call.Id, call.Name, $"{call.Arguments}")), .. UsageContents()]
        )
        {
            ModelId = model,
            FinishReason = Finish,
            RawRepresentation = new WireUsage(usage, tier),
        };

    private static JsonElement ChoiceOf(JsonElement answer) =>
        answer.At("choices").AsItems().FirstOrDefault(choice => choice.At("index").AsInteger() is null or 0);

    private static TextContent? TextOf(JsonElement text) => text.AsString() is { Length: > 0 } some ? new(some) : null;

    private static TextReasoningContent? ThoughtOf(JsonElement text) => text.AsString() is { Length: > 0 } some ? new(some) : null;

    public static ChatFinishReason? FinishOf(string? reason) =>
        reason switch
        {
            null or "" or "error" or "network_error" or "insufficient_system_resource" => null,
            "failed" or "cancelled" or "queued" or "in_progress" => null,
            "length" or "max_tokens" or "max_output_tokens" or "model_context_window_exceeded" => ChatFinishReason.Length,
            "content_filter" or "refusal" => ChatFinishReason.ContentFilter,
            "tool_calls" or "tool_use" => ChatFinishReason.ToolCalls,
            _ => ChatFinishReason.Stop,
        };

    private AIContent? ReadChunk(JsonElement chunk)
    {
        ReadEnvelope(chunk);
        var delta = ChoiceOf(chunk).At("delta");
        foreach (var call in delta.At("tool_calls").AsItems())
        {
            var (index, function) = (call.At("index").AsInteger(), call.At("function"));
            if (function.At("name").AsString() is { Length: > 0 } name)
            {
                BeginCall(index, call.At("id").AsString(), name);
            }

            AddArguments(index, function.At("arguments"));
        }

        return TextOf(delta.At("content"))
            ?? TextOf(delta.At("refusal"))
            ?? (AIContent?)ThoughtOf(delta.At("reasoning_content"))
            ?? ThoughtOf(delta.At("reasoning"));
    }

    private AIContent? ReadResponseEvent(JsonElement data)
    {
        ReadEnvelope(data.At("response"));
        var type = data.At("type").AsString();
        ReadItem(type == "response.output_item.done" ? data.At("item") : default);
        if (data.At("item") is var item && item.At("call_id").AsString() is not null)
        {
            HasCall = true;
            rest.AddRange(type == "response.output_item.done" ? WireContents.OfItem(item) : []);
        }

        return type switch
        {
            "response.output_text.delta" or "response.refusal.delta" => TextOf(data.At("delta")),
            "response.reasoning_summary_text.delta" or "response.reasoning_text.delta" => ThoughtOf(data.At("delta")),
            _ => null,
        };
    }

    private AIContent? ReadMessageEvent(JsonElement data)
    {
        var (index, block, delta) = (data.At("index").AsInteger(), data.At("content_block"), data.At("delta"));
        ReadEnvelope(data.At("message"));
        ReadEnvelope(delta);
        ReadEnvelope(data);
        ReadItem(block);
        finalText.Append(delta.At("text").AsString());
        if (block.At("type").AsString() == "tool_use")
        {
            BeginCall(index, block.At("id").AsString(), block.At("name").AsString());
        }

        AddArguments(index, delta.At("partial_json"));
        return TextOf(delta.At("text")) ?? (AIContent?)ThoughtOf(delta.At("thinking"));
    }

    private void BeginCall(long? index, string? id, string? name)
    {
        HasCall = true;
        calls.Add((index, id, name, new()));
    }

    private void AddArguments(long? index, JsonElement fragment) =>
        calls.FindLast(call => call.Index == index).Arguments?.Append(fragment.AsString());

    /// <summary>Reads what surrounds the contents.</summary>
    private void ReadEnvelope(JsonElement answer)
    {
        model = answer.At("model").AsString() is { Length: > 0 } named ? named : model;
        tier = answer.At("service_tier").AsString() ?? tier;
        searches = Math.Max(searches, answer.At("output").AsItems().Count(item => item.At("type").AsString() == "web_search_call"));
        foreach (var item in answer.At("output").AsItems().Concat(answer.At("content").AsItems()))
        {
            ReadItem(item);
        }

        foreach (var choice in answer.At("choices").AsItems())
        {
            ReadChoice(choice);
        }

        IsPaused |= answer.At("stop_reason").AsString() is "pause_turn" or "compaction";
        Finish ??= FinishOf(
            ChoiceOf(answer).At("finish_reason").AsString()
                ?? answer.At("stop_reason").AsString()
                ?? answer.At("incomplete_details").At("reason").AsString()
                ?? answer.At("status").AsString()
        );
        if (answer.At("usage") is { ValueKind: JsonValueKind.Object } counts)
        {
            usage = BillableParts.Merge(usage, JsonSerializer.SerializeToNode(counts))!.AsObject();
        }
    }

    /// <summary>Reads an output item or a content block. Only the text after the last other item is the final answer.</summary>
    private void ReadItem(JsonElement item)
    {
        if (item.At("type").AsString() is not { } type)
        {
            return;
        }

        hasHostedTool |= BillableParts.IsUnpricedItem(type, item.At("name").AsString());
        IsPaused |= type == "mcp_approval_request";
        isRefused |= item.At("content").AsItems().Any(part => part.At("type").AsString() == "refusal");
        HasCall |= type == "tool_use" || item.At("call_id").AsString() is not null;
        if (type == "text")
        {
            finalText.Append(item.At("text").AsString());
        }
        else if (type is not ("reasoning" or "thinking" or "compaction"))
        {
            finalText.Clear().Append(type == "message" ? WireContents.TextOf(item.At("content")) : "");
        }
    }

    private void ReadChoice(JsonElement choice)
    {
        var message = choice.Member("delta") ?? choice.At("message");
        HasCall |= message.At("tool_calls").AsItems().Any() || message.Member("function_call") is not null;
        if (choice.At("index").AsInteger() is null or 0)
        {
            isRefused |= TextOf(message.At("refusal")) is not null;
            finalText.Append(WireContents.TextOf(message.At("content")));
        }
    }

    private AIContent[] UsageContents()
    {
        if (usage.Count == 0)
        {
            return [];
        }

        var (input, output) =
            format == WireFormat.Chat || format == WireFormat.Embeddings
                ? ("prompt_tokens", "completion_tokens")
                : ("input_tokens", "output_tokens");
        var cached = NumberIn(usage, $"{input}_details", "cached_tokens") ?? NumberIn(usage, "cache_read_input_tokens");
        // Anthropic counts the cache apart from the input.
        var apart = format == WireFormat.Messages ? (cached ?? 0) + (NumberIn(usage, "cache_creation_input_tokens") ?? 0) : 0;
        var details = new UsageDetails
        {
            InputTokenCount = (NumberIn(usage, input) ?? (format.Generates ? null : NumberIn(usage, "total_tokens"))) + apart,
            OutputTokenCount = NumberIn(usage, output),
            TotalTokenCount = NumberIn(usage, "total_tokens"),
            CachedInputTokenCount = cached,
            ReasoningTokenCount = NumberIn(usage, $"{output}_details", "reasoning_tokens"),
            AdditionalCounts = new() { ["WebSearchRequests"] = NumberIn(usage, "server_tool_use", "web_search_requests") ?? searches },
        };
        if (hasHostedTool)
        {
            details.AdditionalCounts[ProviderUsage.HostedTools] = 1;
        }

        return [new UsageContent(details)];
    }
}
