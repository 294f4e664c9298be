using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Rules;

/// <summary>
/// The rules that Chat Completions and Responses share. Most sources report on Chat Completions;
/// Responses gets the same rule with its own parameter names.
/// </summary>
internal static class OpenAIRules
{
    // https://github.com/continuedev/continue/issues/9973
    public static IEnumerable<Refusal> ApiKey(IReadOnlyDictionary<string, string> headers)
    {
        if (
            !headers.ContainsKey("api-key")
            && headers.GetValueOrDefault("Authorization")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not ["Bearer", _]
        )
            yield return new(
                "api-key",
                "You didn't provide an API key. You need to provide your API key in an Authorization header using Bearer auth (i.e. Authorization: Bearer YOUR_KEY)."
            )
            {
                Status = 401,
            };
    }

    /// <summary>Checks the object that holds a response format's name, schema and strict flag.</summary>
    public static IEnumerable<Refusal> ResponseFormat(JsonNode? format, string param)
    {
        if (format is null)
            return [];
        var subject = $"response_format '{format.Text("name")}'";
        var schema = format.At("schema");
        // The name: https://github.com/openai/openai-python/blob/main/src/openai/types/shared_params/response_format_json_schema.py
        return
        [
            .. Name("schema-name", format.Text("name") ?? "", $"{param}.name"),
            .. Root(schema, subject)
                .Concat(Strict(schema, format.Flag("strict"), subject))
                .Select(refusal =>
                    refusal with
                    {
                        Param = param.StartsWith("text", StringComparison.Ordinal) ? "text.format.schema" : "response_format",
                    }
                ),
        ];
    }

    /// <summary>Checks the object that holds a function's name, parameters and strict flag.</summary>
    public static IEnumerable<Refusal> Function(JsonNode? function, string param)
    {
        var subject = $"function '{function.Text("name")}'";
        var schema = function.At("parameters");
        return
        [
            .. Name("function-name", function.Text("name") ?? "", $"{param}.name"),
            .. Root(schema, subject)
                .Concat(ArrayItems(schema, subject))
                .Concat(Strict(schema, function.Flag("strict"), subject))
                .Select(refusal => refusal with { Param = $"{param}.parameters", Code = "invalid_function_parameters" }),
        ];
    }

    private static IEnumerable<Refusal> Name(string rule, string name, string param)
    {
        // https://github.com/Vortiago/mcp-azure-devops/pull/30
        if (!Schemas.IsName(name))
            yield return new(
                rule,
                $"Invalid '{param}': string does not match pattern. Expected a string that matches the pattern '^[a-zA-Z0-9_-]+$'."
            )
            {
                Param = param,
                Code = "invalid_value",
            };
        // https://github.com/ravitemer/mcphub.nvim/pull/243
        if (name.Length > 64)
            yield return new(
                $"{rule}-length",
                $"Invalid '{param}': string too long. Expected a string with maximum length 64, but got a string with length {name.Length} instead."
            )
            {
                Param = param,
                Code = "string_above_max_length",
            };
    }

    // Response formats: https://github.com/podly-pure-podcasts/podly_pure_podcasts/pull/89
    // Functions: https://github.com/ComposioHQ/composio/issues/1829
    private static IEnumerable<Refusal> Root(JsonNode? schema, string subject)
    {
        if (schema is not null && schema.Type() != "object")
            yield return new(
                "schema-root",
                $"Invalid schema for {subject}: schema must be a JSON Schema of 'type: \"object\"', got 'type: \"{schema.Type() ?? schema.At("type")?.ToJsonString() ?? "None"}\"'."
            );
    }

    // https://github.com/modelscope/ms-agent/pull/610
    private static IEnumerable<Refusal> ArrayItems(JsonNode? root, string subject) =>
        from node in Schemas.Walk(root)
        where node.Schema.Allows("array") && !node.Schema.ContainsKey("items")
        select Invalid("array-items", subject, node.Path, "array schema missing items.");

    // Both rules: https://github.com/agentscope-ai/agentscope-java/issues/2548
    // Unions with null count as objects: https://github.com/docker/docker-agent/pull/2168
    private static IEnumerable<Refusal> Strict(JsonNode? root, bool? strict, string subject)
    {
        if (strict is not true)
            yield break;
        foreach (var (schema, path) in Schemas.Walk(root))
        {
            if (schema.IsOpenObject())
                yield return Invalid(
                    "strict-additional-properties",
                    subject,
                    path,
                    "'additionalProperties' is required to be supplied and to be false."
                );
            var properties = (schema["properties"] as JsonObject ?? []).Select(property => property.Key);
            foreach (var missing in properties.Except(schema.Items("required").Select(name => name.AsText())))
                yield return Invalid(
                    "strict-required",
                    subject,
                    path,
                    $"'required' is required to be supplied and to be an array including every key in properties. Missing '{missing}'."
                );
        }
    }

    private static Refusal Invalid(string rule, string subject, string[] path, string problem) =>
        new(rule, $"Invalid schema for {subject}: In context=({string.Join(", ", path.Select(key => $"'{key}'"))}), {problem}");
}
