using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Coordination.Testing.Providers.Wire;

/// <summary>Splits a whole answer into the events that its provider streams: text by words, and a tool's arguments in fragments.</summary>
internal static partial class StreamEvents
{
    public static IEnumerable<StreamEvent> Of(ModelRequest request, JsonNode answer, UsageReport report) =>
        request.Format switch
        {
            WireFormat.OpenAIChat => Chat(answer, request.Json.At("stream_options").Flag("include_usage") is true, report),
            WireFormat.Gemini => GeminiWire.Events(answer),
            WireFormat.Ollama => OllamaWire.Events(answer),
            WireFormat.OpenAIResponses => Responses(answer)
                .Select((next, i) => next with { Data = With(next.Data, new { sequence_number = i }) }),
            _ => Anthropic(answer),
        };

    public static object Error(WireFormat format) =>
        format switch
        {
            WireFormat.OpenAIChat => new { error = new { message = "The server had an error.", type = "server_error" } },
            WireFormat.OpenAIResponses => new
            {
                type = "error",
                code = "server_error",
                message = "The server had an error.",
                sequence_number = 0,
            },
            WireFormat.Gemini => new
            {
                error = new
                {
                    code = 503,
                    message = "The model is overloaded.",
                    status = "UNAVAILABLE",
                },
            },
            WireFormat.Ollama => new { error = "an error was encountered while running the model" },
            _ => new { type = "error", error = new { type = "overloaded_error", message = "Overloaded" } },
        };

    private static IEnumerable<StreamEvent> Chat(JsonNode answer, bool withUsage, UsageReport report)
    {
        var choice = answer.Items("choices")[0];
        var message = choice.At("message");
        yield return new(Chunk(new { role = "assistant", content = "" }));
        foreach (var word in Words(message.Text("content")))
            yield return new(Chunk(new { content = word }), IsWord: true);
        foreach (var word in Words(message.Text("refusal")))
            yield return new(Chunk(new { refusal = word }), IsWord: true);
        foreach (var (index, call) in message.Items("tool_calls").Index())
        {
            var function = call.At("function");
            yield return new(
                Chunk(new { tool_calls = new[] { With(call, new { index, function = With(function!, new { arguments = "" }) }) } })
            );
            foreach (var arguments in Fragments(function.Text("arguments")))
                yield return new(Chunk(new { tool_calls = new[] { new { index, function = new { arguments } } } }));
        }

        yield return new(Chunk(new { }, choice.Text("finish_reason")), Finishes: true);
        if (withUsage)
            yield return new(With(answer, new { @object = "chat.completion.chunk", choices = new JsonArray() }));

        JsonObject Chunk(object delta, string? finish = null) =>
            With(
                answer,
                new
                {
                    @object = "chat.completion.chunk",
                    choices = new[]
                    {
                        new
                        {
                            index = 0,
                            delta,
                            finish_reason = finish,
                        },
                    },
                    usage = report == UsageReport.Cumulative ? answer.At("usage") : null,
                }
            );
    }

    private static IEnumerable<StreamEvent> Responses(JsonNode answer)
    {
        var begun = With(
            answer,
            new
            {
                status = "in_progress",
                output = new JsonArray(),
                usage = (object?)null,
                incomplete_details = (object?)null,
            }
        );
        yield return new(new { type = "response.created", response = begun });
        yield return new(new { type = "response.in_progress", response = begun });
        foreach (var (index, item) in answer.Items("output").Index())
        {
            var at = new { item_id = item.Text("id"), output_index = index };
            object empty = item.Type() switch
            {
                "message" => new { status = "in_progress", content = new JsonArray() },
                "function_call" => new { status = "in_progress", arguments = "" },
                "reasoning" => new { summary = new JsonArray() },
                _ => new { status = "in_progress" },
            };
            yield return new(
                new
                {
                    type = "response.output_item.added",
                    output_index = index,
                    item = With(item, empty),
                }
            );
            foreach (var part in item.Items("content"))
            {
                var (inPart, member) = (With(at, new { content_index = 0 }), part.Type() == "refusal" ? "refusal" : "text");
                yield return new(
                    With(
                        inPart,
                        new
                        {
                            type = "response.content_part.added",
                            part = With(part, new JsonObject { [member] = "", ["annotations"] = new JsonArray() }),
                        }
                    )
                );
                foreach (var delta in Words(part.Text(member)))
                    yield return new(With(inPart, new { type = $"response.{part.Type()}.delta", delta }), IsWord: true);
                foreach (var (number, annotation) in part.Items("annotations").Index())
                    yield return new(
                        With(
                            inPart,
                            new
                            {
                                type = "response.output_text.annotation.added",
                                annotation_index = number,
                                annotation,
                            }
                        )
                    );
                yield return new(With(inPart, new JsonObject { ["type"] = $"response.{part.Type()}.done", [member] = part.Text(member) }));
                yield return new(With(inPart, new { type = "response.content_part.done", part }));
            }

            foreach (var delta in item.Items("summary").SelectMany(summary => Words(summary.Text("text"))))
                yield return new(
                    With(
                        at,
                        new
                        {
                            type = "response.reasoning_summary_text.delta",
                            summary_index = 0,
                            delta,
                        }
                    )
                );
            foreach (var delta in Fragments(item.Text("arguments")))
                yield return new(With(at, new { type = "response.function_call_arguments.delta", delta }));
            foreach (var delta in Fragments(item.Text("code")))
                yield return new(With(at, new { type = "response.code_interpreter_call_code.delta", delta }));
            yield return new(
                new
                {
                    type = "response.output_item.done",
                    output_index = index,
                    item,
                }
            );
        }

        yield return new(new { type = $"response.{answer.Text("status")}", response = answer }, Finishes: true);
    }

    private static IEnumerable<StreamEvent> Anthropic(JsonNode answer)
    {
        var usage = answer.At("usage")!;
        yield return new(
            new
            {
                type = "message_start",
                message = With(
                    answer,
                    new
                    {
                        content = new JsonArray(),
                        stop_reason = (string?)null,
                        usage = With(usage, new { output_tokens = 1 }),
                    }
                ),
            }
        );
        yield return new(new { type = "ping" });
        foreach (var (index, block) in answer.Items("content").Index())
        {
            object empty = block.Type() switch
            {
                "text" => new { text = "", citations = block.At("citations") is null ? null : new JsonArray() },
                "thinking" => new { thinking = "", signature = "" },
                "tool_use" or "server_tool_use" => new { input = new { } },
                _ => new { },
            };
            yield return new(
                new
                {
                    type = "content_block_start",
                    index,
                    content_block = With(block, empty),
                }
            );
            foreach (var citation in block.Items("citations"))
                yield return new(Delta(new { type = "citations_delta", citation }));
            foreach (var text in Words(block.Text("text")))
                yield return new(Delta(new { type = "text_delta", text }), IsWord: true);
            foreach (var thinking in Words(block.Text("thinking")))
                yield return new(Delta(new { type = "thinking_delta", thinking }));
            if (block.Text("signature") is { } signature)
                yield return new(Delta(new { type = "signature_delta", signature }));
            foreach (var fragment in Fragments(block.At("input")?.ToJsonString()))
                yield return new(Delta(new { type = "input_json_delta", partial_json = fragment }));
            yield return new(new { type = "content_block_stop", index });

            object Delta(object delta) =>
                new
                {
                    type = "content_block_delta",
                    index,
                    delta,
                };
        }

        yield return new(
            new
            {
                type = "message_delta",
                delta = new { stop_reason = answer.Text("stop_reason"), stop_sequence = (string?)null },
                usage,
            },
            Finishes: true
        );
        yield return new(new { type = "message_stop" });
    }

    /// <summary>A copy of a JSON object with these members set.</summary>
    private static JsonObject With(object original, object changes)
    {
        var copy = JsonSerializer.SerializeToNode(original)!.AsObject();
        foreach (var (name, value) in JsonSerializer.SerializeToNode(changes)!.AsObject())
            copy[name] = value?.DeepClone();
        return copy;
    }

    private static IEnumerable<string> Words(string? text) => Word().Matches(text ?? "").Select(match => match.Value);

    private static IEnumerable<string> Fragments(string? json) =>
        (json ?? "").EnumerateRunes().Chunk(5).Select(runes => string.Concat(runes));

    [GeneratedRegex(@"\s*\S+|\s+", RegexOptions.NonBacktracking)]
    private static partial Regex Word();
}
