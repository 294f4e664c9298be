using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>The input and output schemas of a contract, without the annotations that only document them. Pure.</summary>
internal sealed class SchemaPair(JsonElement? input, JsonElement? output)
{
    private static readonly string[] Annotations = ["description", "title", "examples", "$comment", "$schema"];
    private static readonly string[] Sets = ["required", "enum", "type"];
    private static readonly string[] Data = ["const", "default"];
    private static readonly string[] SchemasByName = ["properties", "patternProperties", "$defs", "definitions", "dependentSchemas"];

    private readonly JsonElement input = Normal(input);
    private readonly JsonElement output = Normal(output);

    /// <summary>Identifies the pair. Annotations and the order of members and sets do not affect it.</summary>
    public string Hash =>
        Convert.ToHexStringLower(SHA256.HashData([.. CanonicalJson.Of(input), (byte)' ', .. CanonicalJson.Of(output)]))[..16];

    public static SchemaPair Parse(string? input, string? output) => new(Parse(input), Parse(output));

    /// <summary>Describes each change since an earlier pair.</summary>
    public IReadOnlyList<string> ChangesSince(SchemaPair earlier) =>
        [
            .. SchemaChanges.Between(earlier.input, input, "field").Select(change => $"input: {change}"),
            .. SchemaChanges.Between(earlier.output, output, "field").Select(change => $"output: {change}"),
        ];

    private static JsonElement? Parse(string? json) => json is null ? null : UntrustedJson.Parse(Encoding.UTF8.GetBytes(json));

    private static JsonElement Normal(JsonElement? schema) =>
        schema is { } known ? JsonSerializer.SerializeToElement(Schema(known)) : default;

    private static JsonNode? Schema(JsonElement schema) =>
        schema.ValueKind switch
        {
            JsonValueKind.Array => new JsonArray([.. schema.EnumerateArray().Select(Schema)]),
            JsonValueKind.Object => Members(schema, Keyword, except: Annotations),
            _ => Copy(schema),
        };

    private static JsonNode? Keyword(string keyword, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array when Sets.Contains(keyword) => new JsonArray([
                .. value.EnumerateArray().OrderBy(item => item.GetRawText(), StringComparer.Ordinal).Select(Copy),
            ]),
            JsonValueKind.Object when SchemasByName.Contains(keyword) => Members(value, (_, member) => Schema(member), except: []),
            _ => Data.Contains(keyword) ? Copy(value) : Schema(value),
        };

    private static JsonObject Members(JsonElement value, Func<string, JsonElement, JsonNode?> convert, string[] except)
    {
        var members = new JsonObject();
        foreach (var member in value.EnumerateObject().Where(member => !except.Contains(member.Name)))
            members[member.Name] = convert(member.Name, member.Value);
        return members;
    }

    private static JsonNode? Copy(JsonElement value) => JsonNode.Parse(value.GetRawText());
}
