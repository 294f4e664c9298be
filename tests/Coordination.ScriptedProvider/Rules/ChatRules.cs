using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Rules;

/// <summary>What OpenAI Chat Completions refuses.</summary>
internal static class ChatRules
{
    public static IEnumerable<Refusal> Check(JsonObject body, IReadOnlyDictionary<string, string> headers) =>
        [
            .. OpenAIRules.ApiKey(headers),
            .. OpenAIRules.ResponseFormat(body.At("response_format").At("json_schema"), "response_format.json_schema"),
            .. body.Items("tools")
                .SelectMany(
                    (tool, i) => tool.Type() == "function" ? OpenAIRules.Function(tool.At("function"), $"tools[{i}].function") : []
                ),
            .. ToolResults(body.Items("messages")),
            .. Images(body.Items("messages")),
            .. CallIds(body.Items("messages"), isMistral: headers.GetValueOrDefault("Host") == "api.mistral.ai"),
            .. EmptyAnswers(headers.GetValueOrDefault("Host") == "api.mistral.ai" ? body.Items("messages") : []),
        ];

    private static IEnumerable<Refusal> EmptyAnswers(JsonNode[] messages) =>
        from message in messages
        where message.Role() == "assistant" && string.IsNullOrWhiteSpace(message.Content()) && message.Items("tool_calls").Length == 0
        select new Refusal("empty-answer", "Assistant message must have either content or tool_calls, but not none.");

    // https://github.com/vercel/ai/issues/5171, https://github.com/anomalyco/opencode/issues/1680
    private static IEnumerable<Refusal> CallIds(JsonNode[] messages, bool isMistral) =>
        from call in messages.SelectMany(message => message.Items("tool_calls"))
        let id = call.Text("id") ?? ""
        where isMistral ? id.Length != 9 || !id.All(char.IsAsciiLetterOrDigit) : id.Length is 0 or > 40
        select new Refusal("call-id", $"Tool call id was {id}, which is not valid.");

    private static IEnumerable<Refusal> ToolResults(JsonNode[] messages)
    {
        List<string?> open = [];
        for (var i = 0; i <= messages.Length; i++)
        {
            var message = messages.ElementAtOrDefault(i);
            if (message.Role() == "tool")
            {
                // https://github.com/microsoft/promptflow/pull/3130
                if (!open.Remove(message.Text("tool_call_id")))
                    yield return new(
                        "result-without-call",
                        "Invalid parameter: messages with role 'tool' must be a response to a preceding message with 'tool_calls'."
                    )
                    {
                        Param = $"messages.[{i}].role",
                    };
                continue;
            }
            // https://github.com/aliasrobotics/cai/issues/111
            if (open.Count > 0)
                yield return new(
                    "call-without-result",
                    $"An assistant message with 'tool_calls' must be followed by tool messages responding to each 'tool_call_id'. The following tool_call_ids did not have response messages: {string.Join(", ", open)}"
                )
                {
                    Param = "messages",
                };
            open = [.. message.Items("tool_calls").Select(call => call.Text("id"))];
        }
    }

    // https://github.com/openai/openai-node/issues/1030 and https://github.com/OpenHands/OpenHands/issues/7700
    private static IEnumerable<Refusal> Images(JsonNode[] messages) =>
        from message in messages.Index()
        where message.Item.Role() != "user" && message.Item.Items("content").Any(part => part.Type() == "image_url")
        select new Refusal(
            "image-role",
            $"Invalid 'messages[{message.Index}]'. Image URLs are only allowed for messages with role 'user', but this message with role '{message.Item.Role()}' contains an image URL."
        )
        {
            Param = $"messages[{message.Index}]",
        };
}
