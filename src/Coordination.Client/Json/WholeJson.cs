using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>Writes a user's value by the rules of <see cref="AgentJson"/>, and adds its <see cref="OmittedMembers"/>. Without any, the JSON is unchanged.</summary>
internal static class WholeJson
{
    /// <summary>Returns the value with its public fields, which include the items of tuples.</summary>
    public static JsonElement Of<T>(T value) => Of(value, typeof(T));

    /// <summary>The same for a value of the given declared type. <paramref name="options"/> may leave members out.</summary>
    public static JsonElement Of(object? value, Type type, JsonSerializerOptions? options = null) =>
        SetOrder.Apply(Unsorted(value, type, options), value, type, sortsAll: false);

    /// <summary>The same without <see cref="SetOrder"/>, so that the items of a copy have the positions of the original's.</summary>
    public static JsonElement Unsorted(object? value, Type type, JsonSerializerOptions? options) =>
        Of(value, type, identifies: false, [], options);

    /// <summary>The same as bytes. With <paramref name="allowsNulls"/>, a member that is not nullable may be null.</summary>
    public static byte[] BytesOf(object? value, Type type, bool allowsNulls = false)
    {
        var options = allowsNulls ? AgentJson.WithNulls : AgentJson.Options;
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type, options);
        return OmittedMembers.Of(value, type, withUnreadable: false).Count == 0
            ? bytes
            : JsonSerializer.SerializeToUtf8Bytes(Unsorted(value, type, options), AgentJson.Options);
    }

    /// <summary>Returns the value with everything that tells it from another. It is for arguments, which are never read back.</summary>
    public static JsonElement Identifying(object? value) => Of(value, typeof(object), identifies: true, []);

    private static JsonElement Of(object? value, Type type, bool identifies, object?[] enclosing, JsonSerializerOptions? options = null)
    {
        var json = JsonSerializer.SerializeToElement(value, type, options ?? AgentJson.Options);
        if (OmittedMembers.Of(value, type, identifies) is not { Count: > 0 } omitted)
        {
            return json;
        }

        var root = JsonSerializer.SerializeToNode(json);
        object?[] outer = [.. enclosing, value];
        foreach (
            var member in omitted.Where(one =>
                one.Value is null ? one.IsReadable : one.Value is string || !outer.Contains(one.Value, ReferenceEqualityComparer.Instance)
            )
        )
        {
            if (
                member.Owner.Aggregate(root, Child) is JsonObject owner
                && TryWrite(member, identifies, outer, options == AgentJson.WithNulls) is { } content
            )
            {
                owner[member.Name] = JsonSerializer.SerializeToNode(content);
            }
        }

        return JsonSerializer.SerializeToElement(root, AgentJson.Options);
    }

    /// <summary>Returns null for a member that is no data, such as a stream or a task.</summary>
    private static JsonElement? TryWrite(OmittedMember member, bool identifies, object?[] enclosing, bool allowsNulls)
    {
        try
        {
            return enclosing.Length < AgentJson.Options.MaxDepth && member.Value is not Task
                ? Of(member.Value, member.Type, identifies, enclosing, allowsNulls ? AgentJson.WithNulls : null)
                : null;
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or JsonException)
        {
            return null;
        }
    }

    public static JsonNode? Child(JsonNode? node, object step) =>
        (node, step) switch
        {
            (JsonObject members, string name) => members[name],
            (JsonObject entries, int index) when index < entries.Count => entries[index],
            (JsonArray items, int index) when index < items.Count => items[index],
            _ => null,
        };
}
