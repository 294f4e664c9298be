using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The members and fixed values of the messages that have crossed a gateway's connection.</summary>
internal sealed class Transcript
{
    /// <summary>Members whose content belongs to the user or to a model provider.</summary>
    private static readonly string[] Opaque =
    [
        "input",
        "output",
        "args",
        "arguments",
        "result",
        "payload",
        "subject",
        "answer",
        "schema",
        "inputSchema",
        "outputSchema",
        "history",
        "items",
        "tools",
        "headers",
        "requests",
        "identity",
        "wholeInput",
        "outputSchemas",
        "requestBody",
        "claims",
        "equal",
        "atMost",
        "trusts",
        "undo",
        "thrown",
    ];

    /// <summary>Members whose values are part of the protocol.</summary>
    private static readonly string[] Enumerated = ["method", "function", "kind", "class", "format", "outcome"];

    private readonly ConcurrentDictionary<Item, bool> items = new();

    /// <summary>A member is listed with its types other than null, because it may be null in one message and not in another.</summary>
    public IEnumerable<Item> Items =>
        from item in items.Keys
        group item.Meaning by item.Name into types
        select new Item(
            types.Key,
            string.Join(" or ", types.Where(type => type != "null").Order(StringComparer.Ordinal).DefaultIfEmpty("any"))
        );

    public void Add(string name, string meaning) => items[new Item(name, meaning)] = true;

    /// <param name="name">The sender and the type of the message.</param>
    /// <param name="json">The message, or a part of it.</param>
    /// <param name="opaque">Further members whose content is not listed.</param>
    public void Add(string name, JsonElement json, params string[] opaque)
    {
        Add(name, json.ValueKind is JsonValueKind.True or JsonValueKind.False ? "boolean" : $"{json.ValueKind}".ToLowerInvariant());
        if (json.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in json.EnumerateArray())
                Add($"{name}[]", item, opaque);
        }
        if (json.ValueKind != JsonValueKind.Object)
            return;
        foreach (var member in json.EnumerateObject().Where(member => !IsPartOfName(name, member.Name)))
        {
            var path = $"{name}.{member.Name}";
            if (Opaque.Contains(member.Name) || opaque.Contains(member.Name))
                Add(path, "any");
            else
                Add(path, member.Value, opaque);
            if (Enumerated.Contains(member.Name) || path == "gateway end.reason")
                Add($"{path} = {member.Value}", "value");
        }
    }

    /// <summary>A message is listed by its type, and a request by its <c>op</c>.</summary>
    private static bool IsPartOfName(string name, string member) =>
        member is "op" or "type" && !name.Contains('.', StringComparison.Ordinal);
}
