using System.Text.Json.Nodes;

namespace Coordination.Contracts.Gate;

/// <summary>Builds JSON nodes from sequences.</summary>
internal static class Nodes
{
    public static JsonObject Ref(string path) => new() { ["$ref"] = "#/" + path };

    public static JsonObject Object(IEnumerable<(string Name, JsonObject Value)> members) =>
        new(members.Select(member => KeyValuePair.Create(member.Name, (JsonNode?)member.Value)));

    public static JsonArray Array(IEnumerable<JsonObject> items) => new([.. items]);

    public static JsonArray Array(IEnumerable<string> items) => new([.. items.Select(item => (JsonNode)item)]);
}
