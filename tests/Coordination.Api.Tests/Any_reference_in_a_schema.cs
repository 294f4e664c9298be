using System.Text.Json.Nodes;

namespace Coordination.Api.Tests;

[Trait("req", "CTR-14")]
public sealed class Any_reference_in_a_schema
{
    private const int Cases = 200;

    [Fact]
    public void Leads_to_its_component_in_the_OpenAPI_document()
    {
        foreach (var schema in Enumerable.Range(0, Cases).Select(seed => new RandomSchema(seed)))
            schema.ShouldBeIn(new JsonObject { ["schemas"] = Components(schema.Value) });
    }

    [Fact]
    public void Leads_to_its_target_in_the_schema_of_an_MCP_tool()
    {
        var refers = false;
        foreach (var schema in Enumerable.Range(0, Cases).Select(seed => new RandomSchema(seed)))
            schema.ShouldBeIn(new JsonObject { ["output"] = SchemaCopy.Rebased(schema.Value, "#/output", ref refers) });
    }

    /// <summary>A generator takes a component's name for the value of a case that the mapping lacks, and every value for a string.</summary>
    [Theory]
    [InlineData("\"a\"", """{"a": "A", "b": "#/$defs/B"}""", true)]
    [InlineData("\"a\"", "null", false)]
    [InlineData("\"a\"", """{"b": "#/$defs/B"}""", false)]
    [InlineData("\"a\"", """{"a": {"$ref": "#/$defs/A"}, "b": "#/$defs/B"}""", false)]
    [InlineData("1", """{"1": "#/$defs/A", "b": "#/$defs/B"}""", false)]
    public void Keeps_a_discriminator_only_if_it_maps_a_string_to_each_case(string value, string mapping, bool isKept)
    {
        var schema = $$"""
            { "oneOf": [{ "$ref": "#/$defs/A" }, { "$ref": "#/$defs/B" }], "discriminator": { "propertyName": "kind", "mapping": {{mapping}} },
              "$defs": { "A": { "properties": { "kind": { "const": {{value}} } } }, "B": { "properties": { "kind": { "const": "b" } } } } }
            """;

        var discriminator = Components(JsonElement.Parse(schema))["input"]!["discriminator"];

        (discriminator?["mapping"]?.ToJsonString() ?? discriminator?.ToJsonString()).ShouldBe(
            isKept ? """{"a":"#/schemas/input.A","b":"#/schemas/input.B"}""" : null
        );
    }

    private static JsonObject Components(JsonElement schema) =>
        new(SchemaComponents.Of(schema, "input", "#/schemas/").Select(one => KeyValuePair.Create(one.Name, (JsonNode?)one.Schema)));
}
