using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>Ollama's own chat API, whose stream is lines of JSON. https://github.com/ollama/ollama/blob/main/docs/api.md</summary>
internal sealed class OllamaWire : IWire
{
    public WireFormat Format => WireFormat.Ollama;

    public string Path => "/api/chat";

    public ModelRequest Read(ModelRequest request, JsonObject body)
    {
        var messages = body.Items("messages");
        var calls = messages.SelectMany(message => message.Items("tool_calls")).Select(call => call.At("function"));
        return request with
        {
            UserTexts = [.. messages.Where(message => message.Role() == "user").Select(message => message.Content())],
            AssistantTurns = messages.Select(message => message.Role() == "assistant").Runs(),
            ToolCalls =
            [
                .. calls.Zip(
                    messages.Where(message => message.Role() == "tool"),
                    (call, result) =>
                        new AnsweredCall("", call.Text("name")!, $"{call.At("arguments")?.ToJsonString()}", result.Content(), Images: 0)
                ),
            ],
        };
    }

    public JsonNode Write(ModelRequest request, Reply reply) =>
        new JsonObject
        {
            ["model"] = reply.Model ?? request.Model,
            ["created_at"] = "2025-01-01T00:00:00Z",
            ["message"] = new JsonObject
            {
                ["role"] = "assistant",
                ["content"] = string.Concat(reply.Items.OfType<TextItem>().Select(item => item.Text)),
                ["tool_calls"] = new JsonArray([
                    .. reply
                        .Items.OfType<ToolCallItem>()
                        .Select(call => new JsonObject
                        {
                            ["function"] = new JsonObject { ["name"] = call.Name, ["arguments"] = JsonNode.Parse(call.Arguments) },
                        }),
                ]),
            },
            ["done"] = true,
            ["done_reason"] = reply.Finish == Finish.Truncated ? "length" : "stop",
            ["prompt_eval_count"] = reply.Usage.Input,
            ["eval_count"] = reply.Usage.Output,
        };

    public static IEnumerable<StreamEvent> Events(JsonNode answer)
    {
        var last = answer.DeepClone();
        last["message"] = new JsonObject { ["role"] = "assistant", ["content"] = "" };
        yield return new(
            new JsonObject
            {
                ["model"] = answer.Text("model"),
                ["message"] = answer["message"]!.DeepClone(),
                ["done"] = false,
            },
            IsWord: true
        );
        yield return new(last, Finishes: true);
    }
}
