using System.Text.Json;

namespace Coordination.Gateway.Tests;

public sealed class The_default_values_of_a_caller
{
    /// <summary>Pydantic and Zod write optional members, nested models and lists in these forms.</summary>
    private static readonly JsonElement Schema = JsonElement.Parse(
        """
        {
          "type": "object",
          "properties": {
            "currency": { "type": "string", "default": "USD" },
            "memo": { "anyOf": [{ "type": "string" }, { "type": "null" }], "default": "rent" },
            "note": { "type": "string" },
            "lines": { "type": "array", "items": { "$ref": "#/$defs/Line" } }
          },
          "$defs": { "Line": { "type": "object", "properties": { "count": { "type": "integer", "default": 1 } } } }
        }
        """
    );

    [Theory]
    [InlineData("/currency", "\"EUR\"")]
    [InlineData("/note", "\"urgent\"")]
    [InlineData("/memo", "null")]
    [InlineData("/lines/*/count", "2")]
    public void Reach_a_program_that_would_use_another_value(string member, string value) =>
        Judge(member, value).ShouldHaveSingleItem().Fits.ShouldBeTrue();

    [Theory]
    [InlineData("/currency", "\"USD\"")]
    [InlineData("/note", "null")]
    [InlineData("/lines/0/count", "1")]
    [InlineData("/unknown", "5")]
    public void Are_left_out_if_the_program_has_the_same_value_or_no_such_member(string member, string value) =>
        Judge(member, value).ShouldBeEmpty();

    [Fact]
    public void Do_not_fit_if_the_member_cannot_be_null() => Judge("/currency", "null").ShouldHaveSingleItem().Fits.ShouldBeFalse();

    private static List<Workers.CallerValue> Judge(string member, string value) =>
        RemoteDefaultValues.Of(Schema, JsonElement.Parse($$"""{ "{{member}}": {{value}} }"""));
}
