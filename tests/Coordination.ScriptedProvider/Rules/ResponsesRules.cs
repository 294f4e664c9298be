using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Rules;

/// <summary>What OpenAI Responses refuses.</summary>
internal static class ResponsesRules
{
    /// <summary>Checks a request. <paramref name="items"/> is its whole conversation, including the stored turns.</summary>
    public static IEnumerable<Refusal> Check(
        JsonObject body,
        IReadOnlyDictionary<string, string> headers,
        JsonNode[] items,
        Func<string, bool> isStored
    )
    {
        var format = body.At("text").At("format");
        return
        [
            .. OpenAIRules.ApiKey(headers),
            .. OpenAIRules.ResponseFormat(format.Type() == "json_schema" ? format : null, "text.format"),
            .. body.Items("tools").SelectMany((tool, i) => tool.Type() == "function" ? OpenAIRules.Function(tool, $"tools[{i}]") : []),
            .. PreviousResponse(body, isStored),
            .. References(body, isStored),
            .. EncryptedContent(items),
            .. FollowingItems(items),
            .. ToolResults(items),
            .. AssistantContent(body.Items("input")),
        ];
    }

    public static bool IsFromModel(JsonNode item) =>
        item.Role() == "assistant" || item.Type() == "reasoning" || item.Type()?.EndsWith("_call", StringComparison.Ordinal) is true;

    // https://github.com/bigduu/Bamboo-agent/pull/513 and https://github.com/maximhq/bifrost/issues/2441
    private static IEnumerable<Refusal> PreviousResponse(JsonObject body, Func<string, bool> isStored)
    {
        if (body.Text("previous_response_id") is { } id && !isStored(id))
            yield return new("previous-response", $"Previous response with id '{id}' not found.")
            {
                Param = "previous_response_id",
                Code = "previous_response_not_found",
            };
    }

    // A reasoning item without its encrypted content is only a reference.
    // https://github.com/can1357/oh-my-pi/issues/41 and https://github.com/openai/openai-agents-python/issues/2020
    private static IEnumerable<Refusal> References(JsonObject body, Func<string, bool> isStored) =>
        from item in body.Items("input")
        where item.Type() == "item_reference" || (item.Type() == "reasoning" && item.Text("encrypted_content") is null)
        let id = item.Text("id")
        where id is not null && !isStored(id)
        let advice = body.Flag("store") is false
            ? " Items are not persisted when `store` is set to false. Try again with `store` set to true, or remove this item from your input."
            : ""
        select new Refusal("item-reference", $"Item with id '{id}' not found.{advice}") { Status = 404, Param = "input" };

    // https://github.com/openai/codex/issues/8145
    private static IEnumerable<Refusal> EncryptedContent(JsonNode[] items) =>
        from item in items
        let encrypted = item.Text("encrypted_content")
        where encrypted is not null && !Tokens.Verifies(encrypted, content: null)
        select new Refusal("encrypted-content", $"The encrypted content {encrypted} could not be verified.")
        {
            Code = "invalid_encrypted_content",
        };

    // The id signs the type of the item that followed in the response. The provider compares that type, not the item's id.
    // https://github.com/continuedev/continue/issues/8933 and https://github.com/vercel/ai/issues/7099
    private static IEnumerable<Refusal> FollowingItems(JsonNode[] items) =>
        from item in items.Index()
        let id = item.Item.Text("id")
        where item.Item.Type() == "reasoning" && id is not null
        let next = items.ElementAtOrDefault(item.Index + 1)
        where next is null || !IsFromModel(next) || !Tokens.Verifies(id.Split('_')[^1], next.Type() ?? "message")
        select new Refusal("reasoning-following-item", $"Item '{id}' of type 'reasoning' was provided without its required following item.")
        {
            Param = "input",
        };

    private static IEnumerable<Refusal> ToolResults(JsonNode[] items)
    {
        var calls = items.Where(item => item.Type() == "function_call").Select(item => item.Text("call_id")).ToArray();
        var results = items.Where(item => item.Type() == "function_call_output").Select(item => item.Text("call_id")).ToArray();
        // https://github.com/continuedev/continue/issues/10092
        foreach (var id in results.Except(calls))
            yield return new("result-without-call", $"No tool call found for function call output with call_id {id}.") { Param = "input" };
        // https://github.com/openai/openai-agents-python/issues/673
        foreach (var id in calls.Except(results))
            yield return new("call-without-result", $"No tool output found for function call {id}.") { Param = "input" };
    }

    // https://github.com/openai/openai-python/blob/main/src/openai/types/responses/response_output_message_param.py
    private static IEnumerable<Refusal> AssistantContent(JsonNode[] input) =>
        from item in input.Index()
        where item.Item.Role() == "assistant"
        from part in item.Item.Items("content").Index()
        where part.Item.Type() is not ("output_text" or "refusal")
        select new Refusal("assistant-content", $"Invalid value: '{part.Item.Type()}'. Supported values are: 'output_text' and 'refusal'.")
        {
            Param = $"input[{item.Index}].content[{part.Index}]",
            Code = "invalid_value",
        };
}
