using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>Hashes a request's arguments without the members that are null or have their declared default, so that a new optional member changes nothing. Pure.</summary>
internal static class ArgumentHash
{
    private static readonly JsonSerializerOptions WithoutDefaults = new(AgentJson.Options)
    {
        MaxDepth = 64,
        AllowDuplicateProperties = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { OmitDefaults } },
    };

    /// <param name="value">The arguments.</param>
    /// <param name="sortsSets">See <see cref="ReleaseDefaults.SortsSets"/>.</param>
    public static string Of(object? value, bool sortsSets = false)
    {
        var json = JsonSerializer.SerializeToElement(value, WithoutDefaults);
        if (OmittedMembers.Of(value, typeof(object), withUnreadable: true).Count > 0)
        {
            json = WholeJson.Identifying(value);
        }

        var node = WithoutNulls(SetOrder.Apply(json, value, typeof(object), sortsSets));
        return CanonicalForms.Hashes(JsonSerializer.SerializeToElement(node, WithoutDefaults))[0][..32];
    }

    private static void OmitDefaults(JsonTypeInfo type)
    {
        foreach (var member in type.Properties.Where(member => member.ShouldSerialize is null))
        {
            member.ShouldSerialize = (_, value) =>
                member.AssociatedParameter is not { HasDefaultValue: true } parameter || !Equals(parameter.DefaultValue, value);
        }
    }

    // Of a member that a model has written twice, the last one counts.
    public static JsonNode? WithoutNulls(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => new JsonObject(
                json.EnumerateObject()
                    .Reverse()
                    .DistinctBy(member => member.Name)
                    .Where(member => member.Value.ValueKind != JsonValueKind.Null)
                    .Select(member => KeyValuePair.Create(member.Name, WithoutNulls(member.Value)))
            ),
            JsonValueKind.Array => new JsonArray([.. json.EnumerateArray().Select(WithoutNulls)]),
            _ => JsonValue.Create(json),
        };
}
