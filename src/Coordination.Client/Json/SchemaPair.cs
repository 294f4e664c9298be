using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>The input and output schemas of a contract, without the annotations that only document them. Pure.</summary>
internal sealed class SchemaPair(JsonElement? input, JsonElement? output, bool isVerbatim = false)
{
    private static readonly string[] Annotations = ["description", "title", "examples", "$comment", "$schema"];
    private static readonly string[] Sets = ["required", "enum", "type"];
    private static readonly string[] Data = ["const", "default"];
    private static readonly string[] SchemasByName = ["properties", "patternProperties", "$defs", "definitions", "dependentSchemas"];

    /// <summary>Identifies the pair. Annotations and the order of members and sets do not affect it.</summary>
    public string Hash => Convert.ToHexStringLower(SHA256.HashData([.. Canonical(Input), (byte)' ', .. Canonical(Output)]))[..16];

    /// <summary>The hash in the last of the <see cref="CanonicalForms"/>.</summary>
    public string VerbatimHash => new SchemaPair(input, output, isVerbatim: true).Hash;

    private JsonElement Input => Normal(input);

    private JsonElement Output => Normal(output);

    public static SchemaPair Parse(string? input, string? output) => new(Read(input), Read(output));

    /// <summary>Parses a stored schema. Returns null if there is none.</summary>
    public static JsonElement? Read(string? json) => json is null ? null : UntrustedJson.Parse(Encoding.UTF8.GetBytes(json));

    /// <summary>Describes each change since an earlier pair.</summary>
    public IReadOnlyList<string> ChangesSince(SchemaPair earlier) =>
        [
            .. SchemaChanges.Between(earlier.Input, Input, "field").Select(change => $"input: {change}"),
            .. SchemaChanges.Between(earlier.Output, Output, "field").Select(change => $"output: {change}"),
        ];

    private byte[] Canonical(JsonElement value) => isVerbatim ? CanonicalForms.Verbatim(value) : CanonicalJson.Of(value);

    private JsonElement Normal(JsonElement? schema) => schema is { } known ? JsonSerializer.SerializeToElement(Schema(known)) : default;

    private JsonNode? Schema(JsonElement schema) =>
        schema.ValueKind switch
        {
            JsonValueKind.Array => new JsonArray([.. schema.EnumerateArray().Select(Schema)]),
            JsonValueKind.Object => Members(schema.EnumerateObject().Where(member => !SaysNothing(member)), Keyword),
            _ => Copy(schema),
        };

    private JsonNode? Keyword(string keyword, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array when Sets.Contains(keyword) => Set(value) is var set && keyword == "type" && set.Count == 1
                ? set[0]
                : new JsonArray([.. set]),
            JsonValueKind.Object when SchemasByName.Contains(keyword) => Members(value.EnumerateObject(), (_, member) => Schema(member)),
            _ => Data.Contains(keyword) ? Copy(value) : Schema(value),
        };

    private static bool SaysNothing(JsonProperty member) =>
        member switch
        {
            { Name: "properties", Value.ValueKind: JsonValueKind.Object } => member.Value.GetPropertyCount() == 0,
            { Name: "required", Value.ValueKind: JsonValueKind.Array } => member.Value.GetArrayLength() == 0,
            _ => Annotations.Contains(member.Name),
        };

    private List<JsonNode?> Set(JsonElement values) =>
        [
            .. values
                .EnumerateArray()
                .Select(value => Encoding.UTF8.GetString(Canonical(value)))
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(json => JsonNode.Parse(json)),
        ];

    private static JsonObject Members(IEnumerable<JsonProperty> members, Func<string, JsonElement, JsonNode?> convert)
    {
        var converted = new JsonObject();
        foreach (var member in members)
            converted[member.Name] = convert(member.Name, member.Value);
        return converted;
    }

    private static JsonNode? Copy(JsonElement value) => JsonNode.Parse(value.GetRawText());
}
