using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Rules;

/// <summary>What Anthropic Messages refuses.</summary>
internal static class AnthropicRules
{
    public static IEnumerable<Refusal> Check(JsonObject body, IReadOnlyDictionary<string, string> headers)
    {
        var turns = Turns(body);
        return
        [
            .. ApiKey(headers),
            .. MaxTokens(body),
            .. body.Items("tools").SelectMany((tool, i) => IsFunction(tool) ? Function(tool, $"tools.{i}.custom") : []),
            .. ConstrainedSchema(OutputSchema(body), "output_config.format.schema"),
            .. turns.SelectMany(turn => turn.Blocks.SelectMany((block, i) => Block(turn, block, i))),
            .. ToolResults(turns),
            .. LeadingThinking(body, turns),
        ];
    }

    public static bool IsFunction(JsonNode tool) => tool.Type() is null or "custom";

    public static JsonNode? OutputSchema(JsonObject body) =>
        (body.At("output_config").At("format") ?? body.At("output_format")).At("schema");

    // https://github.com/stackblitz-labs/bolt.diy/issues/156
    private static IEnumerable<Refusal> ApiKey(IReadOnlyDictionary<string, string> headers)
    {
        if (string.IsNullOrEmpty(headers.GetValueOrDefault("x-api-key")) && !headers.ContainsKey("Authorization"))
            yield return new("api-key", "x-api-key header is required") { Status = 401, Type = "authentication_error" };
    }

    private static IEnumerable<Refusal> MaxTokens(JsonObject body)
    {
        // https://github.com/tickernelz/opencode-mem/issues/50
        if (body.Number("max_tokens") is null)
            yield return new("max-tokens", "max_tokens: Field required");
        // https://github.com/ProfSynapse/nexus/issues/17
        if (body.Number("max_tokens") <= body.At("thinking").Number("budget_tokens"))
            yield return new("thinking-budget", "`max_tokens` must be greater than `thinking.budget_tokens`.");
    }

    private static IEnumerable<Refusal> Function(JsonNode tool, string path)
    {
        var name = tool.Text("name") ?? "";
        var schema = tool.At("input_schema");
        // https://github.com/home-assistant/core/issues/147760
        if (!Schemas.IsName(name))
            yield return new("function-name", $"{path}.name: String should match pattern '^[a-zA-Z0-9_-]{{1,128}}$'");
        // https://github.com/anthropics/claude-code/issues/96152
        if (name.Length > 128)
            yield return new("function-name-length", $"{path}.name: String should have at most 128 characters");
        // https://github.com/anthropics/anthropic-sdk-python/blob/main/src/anthropic/types/tool_param.py
        if (schema.Type() != "object")
            yield return new("schema-root", $"{path}.input_schema.type: Input should be 'object'");
        // https://github.com/anthropics/claude-code/issues/27337
        if ((schema.At("oneOf") ?? schema.At("allOf") ?? schema.At("anyOf")) is not null)
            yield return new(
                "schema-root-union",
                $"{path}.input_schema: input_schema does not support oneOf, allOf, or anyOf at the top level"
            );
        // Strict tools have the limits of structured output: https://github.com/ENTERPILOT/GoModel/pull/963
        foreach (var refusal in ConstrainedSchema(tool.Flag("strict") is true ? schema : null, path))
            yield return refusal;
    }

    private static IEnumerable<Refusal> ConstrainedSchema(JsonNode? root, string path)
    {
        foreach (var (schema, _) in Schemas.Walk(root))
        {
            // https://github.com/BerriAI/litellm/pull/35811
            if (schema.IsOpenObject())
                yield return new(
                    "strict-additional-properties",
                    $"{path}: For 'object' type, 'additionalProperties' must be explicitly set to false"
                );
            // https://github.com/agentjido/req_llm/issues/302
            foreach (var bound in schema.Select(keyword => keyword.Key).Where(key => key is "minimum" or "maximum"))
                yield return new(
                    "schema-bounds",
                    $"{path}: For '{(schema.Allows("integer") ? "integer" : "number")}' type, property '{bound}' is not supported"
                );
            // https://github.com/ghostlobster/memorize-everything/issues/93
            if (schema.Number("minItems") > 1)
                yield return new("schema-min-items", $"{path}: For 'array' type, 'minItems' values other than 0 or 1 are not supported");
        }
    }

    private static IEnumerable<Refusal> Block(Turn turn, JsonNode block, int index)
    {
        var path = $"messages.{turn.Index}.content.{index}";
        switch (block.Type())
        {
            // https://github.com/anthropics/claude-code/issues/59812
            case "text" when string.IsNullOrEmpty(block.Text("text")):
                yield return new("empty-text", "messages: text content blocks must be non-empty");
                break;
            // https://github.com/experientiallabs/experiential/pull/801
            case "tool_use"
                when block.Text("id") is not { Length: > 0 } id || !id.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-'):
                yield return new("call-id", $"{path}.tool_use.id: String should match pattern '^[a-zA-Z0-9_-]+$'");
                break;
            // https://github.com/SEMOSS/Semoss/issues/2323
            case "image" when turn.Role == "assistant":
                yield return new("image-role", $"messages.{turn.Index}.content: 'image' blocks are not permitted within assistant turns.");
                break;
            // https://github.com/anthropics/anthropic-sdk-python/issues/1598
            case "thinking" when !Tokens.Verifies(block.Text("signature"), block.Text("thinking")):
                yield return new("thinking-signature", $"{path}: Invalid `signature` in `thinking` block");
                break;
            // https://github.com/anthropics/claude-code/issues/56708
            case "redacted_thinking" when !Tokens.Verifies(block.Text("data"), content: null):
                yield return new("redacted-thinking", $"{path}: Invalid `data` in `redacted_thinking` block");
                break;
            // Reported for another server tool: https://github.com/anthropics/claude-code/issues/64383
            case "web_search_tool_result" when !turn.Ids("server_tool_use", "id").Contains(block.Text("tool_use_id")):
                yield return new(
                    "server-result-without-call",
                    $"{path}: unexpected `tool_use_id` found in `web_search_tool_result` blocks: {block.Text("tool_use_id")}. Each `web_search_tool_result` block must have a corresponding `server_tool_use` block before it."
                );
                break;
        }
    }

    private static IEnumerable<Refusal> ToolResults(List<Turn> turns)
    {
        for (var i = 0; i <= turns.Count; i++)
        {
            var (previous, turn) = (turns.ElementAtOrDefault(i - 1), turns.ElementAtOrDefault(i));
            var calls = previous?.Ids("tool_use", "id") ?? [];
            var results = turn?.Ids("tool_result", "tool_use_id") ?? [];
            // https://github.com/anthropics/claude-code/issues/18947
            foreach (var id in results.Except(calls))
                yield return new(
                    "result-without-call",
                    $"messages.{turn!.Index}.content.{Array.IndexOf(results, id)}: unexpected `tool_use_id` found in `tool_result` blocks: {id}. Each `tool_result` block must have a corresponding `tool_use` block in the previous message."
                );
            // https://github.com/anthropics/claude-code/issues/8210
            if (calls.Except(results).ToArray() is [_, ..] open)
                yield return new(
                    "call-without-result",
                    $"messages.{previous!.Index}: `tool_use` ids were found without `tool_result` blocks immediately after: {string.Join(", ", open)}. Each `tool_use` block must have a corresponding `tool_result` block in the next message."
                );
            // https://github.com/Zoo-Code-Org/Zoo-Code/pull/1705
            if (turn is not null && turn.Blocks.Take(results.Length).Any(block => block.Type() != "tool_result"))
                yield return new(
                    "results-first",
                    $"messages.{turn.Index}: Did not find {results.Length} `tool_result` block(s) at the beginning of this message. Messages following `tool_use` blocks must begin with a matching number of `tool_result` blocks."
                );
        }
    }

    // Only the first answer of the open tool loop has to think.
    // https://github.com/deepset-ai/haystack-core-integrations/issues/2146
    private static IEnumerable<Refusal> LeadingThinking(JsonObject body, List<Turn> turns)
    {
        var prompt = turns.FindLastIndex(turn => turn.Role == "user" && turn.Ids("tool_result", "tool_use_id").Length == 0);
        if (
            body.At("thinking").Type() == "enabled"
            && turns.ElementAtOrDefault(prompt + 1) is { Role: "assistant", Blocks: [var first, ..] } answer
            && first.Type() is not ("thinking" or "redacted_thinking")
        )
            yield return new(
                "thinking-first",
                $"messages.{answer.Index}.content.0.type: Expected `thinking` or `redacted_thinking`, but found `{first.Type()}`. When `thinking` is enabled, a final `assistant` message must start with a thinking block."
            );
    }

    /// <summary>The service joins consecutive messages of one role into one turn.</summary>
    private static List<Turn> Turns(JsonObject body)
    {
        List<Turn> turns = [];
        foreach (var (index, message) in body.Items("messages").Index())
        {
            if (turns.Count == 0 || turns[^1].Role != message.Role())
                turns.Add(new Turn(index, message.Role(), []));
            turns[^1]
                .Blocks.AddRange(
                    message.Text("content") is { } text ? [new JsonObject { ["type"] = "text", ["text"] = text }] : message.Items("content")
                );
        }
        return turns;
    }

    private sealed record Turn(int Index, string? Role, List<JsonNode> Blocks)
    {
        public string?[] Ids(string type, string name) =>
            [.. Blocks.Where(block => block.Type() == type).Select(block => block.Text(name))];
    }
}
