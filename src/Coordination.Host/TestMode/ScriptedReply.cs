using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Gateway;

namespace Coordination.Host.TestMode;

/// <summary>Writes a reply of a test's script as Chat Completions, Responses or Anthropic Messages would. The last segment of the route selects the format.</summary>
internal sealed class ScriptedReply(JsonElement reply, int number, string? model)
{
    /// <summary>A client takes zero for a missing time, and uses its clock instead.</summary>
    private const int Created = 1;

    /// <summary>The usage of every reply, in each direction.</summary>
    private const int Tokens = 10;

    private readonly string? text = reply.TextOrNull("text");
    private readonly Call[] calls =
    [
        .. reply
            .Items("toolCalls")
            .Select((call, index) => new Call($"call_{number}_{index}", call.Text("name"), call.Member("arguments")?.GetRawText() ?? "{}")),
    ];

    private string StopReason => calls.Length > 0 ? "tool_use" : "end_turn";

    public string Whole(string route) =>
        JsonSerializer.Serialize(
            route switch
            {
                "responses" => Response("completed", [.. Items()]),
                "messages" => Message([.. Blocks()], StopReason),
                "count_tokens" or "input_tokens" => new { input_tokens = reply.Number("tokens") ?? Tokens },
                _ => Completion("chat.completion", "message"),
            }
        );

    /// <summary>OpenAI's clients ask for Base64 unless the agent has chosen a format.</summary>
    public string Embeddings(bool inBase64)
    {
        var data = reply
            .Items("embeddings")
            .Select(vector => vector.Deserialize<float[]>()!)
            .Select(
                (vector, index) =>
                    new
                    {
                        @object = "embedding",
                        index,
                        embedding = inBase64 ? Convert.ToBase64String(MemoryMarshal.AsBytes(vector.AsSpan())) : (object)vector,
                    }
            );
        return JsonSerializer.Serialize(
            new
            {
                @object = "list",
                model,
                data,
                usage = new { prompt_tokens = Tokens, total_tokens = Tokens },
            }
        );
    }

    public string Streamed(string route) =>
        route switch
        {
            "responses" => string.Concat(ResponseEvents().Select((one, index) => Named(one, index))),
            "messages" => string.Concat(MessageEvents().Select(one => Named(one, sequence: null))),
            _ => $"data: {JsonSerializer.Serialize(Completion("chat.completion.chunk", "delta"))}\n\ndata: [DONE]\n\n",
        };

    private static string Named((string Type, object Members) one, int? sequence)
    {
        var data = JsonSerializer.SerializeToNode(one.Members)!;
        data["type"] = one.Type;
        if (sequence is not null)
            data["sequence_number"] = sequence;
        return $"event: {one.Type}\ndata: {data.ToJsonString()}\n\n";
    }

    private object Completion(string kind, string member)
    {
        var message = new JsonObject { ["role"] = "assistant", ["content"] = text };
        if (calls.Length > 0)
        {
            message["tool_calls"] = JsonSerializer.SerializeToNode(
                calls.Select(
                    (call, index) =>
                        new
                        {
                            index,
                            id = call.Id,
                            type = "function",
                            function = new { name = call.Name, arguments = call.Arguments },
                        }
                )
            );
        }
        var choice = new JsonObject
        {
            ["index"] = 0,
            [member] = message,
            ["finish_reason"] = calls.Length > 0 ? "tool_calls" : "stop",
        };
        var usage = new
        {
            prompt_tokens = Tokens,
            completion_tokens = Tokens,
            total_tokens = 2 * Tokens,
        };
        return new
        {
            id = $"chatcmpl-{number}",
            @object = kind,
            created = Created,
            model,
            choices = new[] { choice },
            usage,
        };
    }

    private object Response(string status, object[] output) =>
        new
        {
            id = $"resp_{number}",
            @object = "response",
            created_at = Created,
            model,
            status,
            output,
            parallel_tool_calls = true,
            tool_choice = "auto",
            tools = Array.Empty<object>(),
            usage = new
            {
                input_tokens = Tokens,
                input_tokens_details = new { cached_tokens = 0 },
                output_tokens = Tokens,
                output_tokens_details = new { reasoning_tokens = 0 },
                total_tokens = 2 * Tokens,
            },
        };

    private static object OutputText(string text) =>
        new
        {
            type = "output_text",
            text,
            annotations = Array.Empty<object>(),
        };

    private object TextItem(params object[] content) =>
        new
        {
            type = "message",
            id = $"msg_{number}",
            role = "assistant",
            status = "completed",
            content,
        };

    private IEnumerable<object> Items()
    {
        if (text is not null)
            yield return TextItem(OutputText(text));
        foreach (var (id, name, arguments) in calls)
            yield return new
            {
                type = "function_call",
                id = $"fc_{id}",
                call_id = id,
                name,
                arguments,
                status = "completed",
            };
    }

    private IEnumerable<(string, object)> ResponseEvents()
    {
        yield return ("response.created", new { response = Response("in_progress", []) });
        foreach (var (index, item) in Items().Index())
        {
            var (isText, id) = (index == 0 && text is not null, $"msg_{number}");
            yield return ("response.output_item.added", new { output_index = index, item = isText ? TextItem() : item });
            if (isText)
            {
                yield return (
                    "response.content_part.added",
                    new
                    {
                        item_id = id,
                        output_index = 0,
                        content_index = 0,
                        part = OutputText(""),
                    }
                );
                yield return (
                    "response.output_text.delta",
                    new
                    {
                        item_id = id,
                        output_index = 0,
                        content_index = 0,
                        delta = text,
                    }
                );
            }
            yield return ("response.output_item.done", new { output_index = index, item });
        }
        yield return ("response.completed", new { response = Response("completed", [.. Items()]) });
    }

    private object Message(object[] content, string? stopReason) =>
        new
        {
            id = $"msg_{number}",
            type = "message",
            role = "assistant",
            model,
            content,
            stop_reason = stopReason,
            usage = new { input_tokens = Tokens, output_tokens = Tokens },
        };

    private IEnumerable<object> Blocks()
    {
        if (text is not null)
            yield return new { type = "text", text };
        foreach (var (id, name, arguments) in calls)
            yield return new
            {
                type = "tool_use",
                id,
                name,
                input = JsonElement.Parse(arguments),
            };
    }

    private IEnumerable<(string, object)> MessageEvents()
    {
        List<(object Start, object Delta)> blocks = text is null
            ? []
            : [(new { type = "text", text = "" }, new { type = "text_delta", text })];
        foreach (var (id, name, arguments) in calls)
            blocks.Add(
                (
                    new
                    {
                        type = "tool_use",
                        id,
                        name,
                        input = new { },
                    },
                    new { type = "input_json_delta", partial_json = arguments }
                )
            );
        yield return ("message_start", new { message = Message([], stopReason: null) });
        foreach (var (index, (start, delta)) in blocks.Index())
        {
            yield return ("content_block_start", new { index, content_block = start });
            yield return ("content_block_delta", new { index, delta });
            yield return ("content_block_stop", new { index });
        }
        yield return ("message_delta", new { delta = new { stop_reason = StopReason }, usage = new { output_tokens = Tokens } });
        yield return ("message_stop", new { });
    }

    private sealed record Call(string Id, string Name, string Arguments);
}
