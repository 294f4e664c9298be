using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>Splits an agent's schema into components, because client generators follow only references to whole components. Pure.</summary>
internal static class SchemaComponents
{
    private const int MaxComponents = 1_000;

    /// <summary>Returns the schema under its name, and each part that it refers to under a longer name.</summary>
    /// <param name="schema">An undefined one allows everything.</param>
    /// <param name="name">The name of its component.</param>
    /// <param name="prefix">What precedes a component's name in a reference.</param>
    public static IEnumerable<(string Name, JsonNode Schema)> Of(JsonElement schema, string name, string prefix)
    {
        var document = new SchemaDocument(schema);
        var names = new OrderedDictionary<string, string>(StringComparer.Ordinal) { [""] = name };
        for (var next = 0; next < names.Count; next++)
        {
            var (pointer, component) = names.GetAt(next);
            yield return (component, SchemaCopy.Copy(document, pointer, ReferenceTo, keepsDefinitions: false) ?? new JsonObject());
        }

        string? ReferenceTo(string pointer)
        {
            if (!names.ContainsKey(pointer) && names.Count < MaxComponents)
            {
                var wanted =
                    $"{name}.{string.Concat(pointer.Split('/')[^1].Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'))}";
                names[pointer] = names.ContainsValue(wanted) ? $"{wanted}.{names.Count}" : wanted;
            }
            return names.TryGetValue(pointer, out var target) ? prefix + target : null;
        }
    }
}
