using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>Gemini's generateContent. https://ai.google.dev/api/generate-content</summary>
internal sealed class GeminiWire : IWire
{
    private static readonly string Unsigned = Convert.ToBase64String("skip_thought_signature_validator"u8);

    public WireFormat Format => WireFormat.Gemini;

    public string Path => "enerateContent";

    public ModelRequest Read(ModelRequest request, JsonObject body)
    {
        var turns = body.Items("contents");
        var parts = turns.SelectMany(turn => turn.Items("parts")).ToArray();
        var (calls, results) = (Members(parts, "functionCall"), Members(parts, "functionResponse"));
        return request with
        {
            Refusal = Check(turns, calls, results).FirstOrDefault(),
            System = body.At("systemInstruction").Content("parts"),
            UserTexts =
            [
                .. turns.Where(turn => turn.Role() == "user").Select(turn => turn.Content("parts")).Where(text => text.Length > 0),
            ],
            AssistantTurns = turns.Select(turn => turn.Role() == "model").Runs(),
            ToolCalls =
            [
                .. calls.Zip(
                    results,
                    (call, result) =>
                        new AnsweredCall(
                            call.Text("id") ?? "",
                            call.Text("name")!,
                            $"{call.At("args")?.ToJsonString()}",
                            $"{result.At("response")?.ToJsonString()}",
                            Images: 0
                        )
                ),
            ],
        };
    }

    public JsonNode Write(ModelRequest request, Reply reply)
    {
        var (seed, usage) = (Tokens.Seed(request, reply), reply.Usage);
        var answer = new JsonObject
        {
            ["responseId"] = seed,
            ["modelVersion"] = reply.Model ?? request.Model,
            ["usageMetadata"] = new JsonObject
            {
                ["promptTokenCount"] = usage.Input,
                ["cachedContentTokenCount"] = usage.CachedInput,
                ["candidatesTokenCount"] = usage.Output - usage.Reasoning,
                ["thoughtsTokenCount"] = usage.Reasoning,
                ["totalTokenCount"] = usage.Input + usage.Output,
            },
        };
        if (reply is { Finish: Finish.Filtered, Items: [] })
        {
            answer["promptFeedback"] = new JsonObject { ["blockReason"] = "PROHIBITED_CONTENT" };
            return answer;
        }

        JsonArray parts = [.. reply.Items.Select(PartOf).OfType<JsonNode>()];
        parts.FirstOrDefault(part => part.At("functionCall") is not null)?["thoughtSignature"] = Tokens.Sign(seed, content: null);
        var candidate = new JsonObject
        {
            ["content"] = new JsonObject { ["role"] = "model", ["parts"] = parts },
            ["finishReason"] = reply.Finish switch
            {
                Finish.Complete => "STOP",
                Finish.Truncated => "MAX_TOKENS",
                Finish.MalformedCall => "MALFORMED_FUNCTION_CALL",
                _ => "SAFETY",
            },
        };
        if (reply.Items.OfType<WebSearchItem>().Select(search => (JsonNode)search.Query).ToArray() is [_, ..] queries)
            candidate["groundingMetadata"] = new JsonObject { ["webSearchQueries"] = new JsonArray(queries) };
        answer["candidates"] = new JsonArray(candidate);
        return answer;
    }

    /// <summary>Each chunk has one part and the usage so far. Only the last has the finish reason, with an empty text.</summary>
    public static IEnumerable<StreamEvent> Events(JsonNode answer)
    {
        var parts = answer.Items("candidates").FirstOrDefault().At("content").Items("parts");
        foreach (var part in parts)
        {
            var chunk = answer.DeepClone();
            chunk["candidates"] = new JsonArray(
                new JsonObject
                {
                    ["content"] = new JsonObject { ["role"] = "model", ["parts"] = new JsonArray(part.DeepClone()) },
                }
            );
            yield return new(chunk, IsWord: part.Text("text") is not null);
        }

        var last = answer.DeepClone();
        last["candidates"]?[0]!["content"]!["parts"] = new JsonArray(new JsonObject { ["text"] = "" });
        yield return new(last, Finishes: true);
    }

    /// <summary>A call's id is optional, and this server sends none.</summary>
    private static JsonObject? PartOf(ReplyItem item) =>
        item switch
        {
            TextItem text => new() { ["text"] = text.Text },
            ReasoningItem thought => new() { ["text"] = thought.Text, ["thought"] = true },
            ToolCallItem call => new()
            {
                ["functionCall"] = new JsonObject { ["name"] = call.Name, ["args"] = JsonNode.Parse(call.Arguments) },
            },
            _ => null,
        };

    private static JsonNode[] Members(JsonNode[] parts, string name) => [.. parts.Select(part => part.At(name)).OfType<JsonNode>()];

    private static IEnumerable<Refusal> Check(JsonNode[] turns, JsonNode[] calls, JsonNode[] results)
    {
        // https://ai.google.dev/gemini-api/docs/function-calling
        if (!calls.Select(call => call.Text("name")).SequenceEqual(results.Select(result => result.Text("name"))))
            yield return new("function-responses", "The function response parts must match the function call parts.")
            {
                Type = "INVALID_ARGUMENT",
            };
        // https://github.com/envoyproxy/ai-gateway/pull/2366
        var signatures = turns
            .Select(turn => turn.Items("parts").FirstOrDefault(part => part.At("functionCall") is not null))
            .OfType<JsonNode>();
        if (signatures.Select(part => part.Text("thoughtSignature")).Any(one => one != Unsigned && !Tokens.Verifies(one, content: null)))
            yield return new("thought-signature", "Function call is missing a thought_signature in functionCall parts.")
            {
                Type = "INVALID_ARGUMENT",
            };
    }
}
