using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>Reads the objects of SDKs that this library does not reference. A member that is missing or cannot be read is null.</summary>
internal static class SdkObjects
{
    private static readonly ConcurrentDictionary<(Type, string), PropertyInfo?> Properties = new();

    /// <summary>Follows a path of property names. The name <c>0</c> stands for the first item of a list.</summary>
    public static object? At(object? owner, params ReadOnlySpan<string> path)
    {
        try
        {
            foreach (var name in path)
            {
                owner =
                    name == "0" ? (owner as IEnumerable)?.Cast<object?>().FirstOrDefault()
                    : owner is null ? null
                    : Properties.GetOrAdd((owner.GetType(), name), Find)?.GetValue(owner);
            }

            return owner;
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    public static string? TextAt(object? owner, params ReadOnlySpan<string> path) =>
        At(owner, path) is { } value ? (At(value, "Value") as string ?? value.ToString()) : null;

    /// <summary>Follows a path through JSON of any shape.</summary>
    public static JsonNode? In(JsonNode? node, params ReadOnlySpan<string> path)
    {
        foreach (var name in path)
        {
            node = name == "0" ? (node as JsonArray)?.FirstOrDefault() : (node as JsonObject)?[name];
        }

        return node;
    }

    public static string? TextIn(JsonNode? node, params ReadOnlySpan<string> path) =>
        In(node, path) is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    public static long? NumberIn(JsonNode? node, params ReadOnlySpan<string> path) =>
        In(node, path) is JsonValue value && value.TryGetValue(out long number) ? number : null;

    /// <summary>A derived type's property comes first, so it wins over one that it hides.</summary>
    private static PropertyInfo? Find((Type Type, string Name) wanted) =>
        Array.Find(wanted.Type.GetProperties(), property => property.Name == wanted.Name && property.GetIndexParameters().Length == 0);
}
