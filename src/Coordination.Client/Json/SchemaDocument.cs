using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>
/// Reads a JSON Schema of any draft: which of its parts are schemas, and where its references lead. A part is named by its JSON pointer. The schema
/// may be malformed, and no other document is ever fetched. Pure.
/// </summary>
internal sealed class SchemaDocument(JsonElement root)
{
    private const int MaxHops = 20;

    /// <summary>Stands in for the address of a document that has no <c>$id</c>.</summary>
    private static readonly Uri NoAddress = new("https://schema.invalid/root");

    /// <summary>The parts that a walk has met. Finding each again would take quadratic time in a wide schema.</summary>
    private readonly Dictionary<string, JsonElement> parts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> pointersByAddress = new(StringComparer.Ordinal);
    private Dictionary<string, Uri>? bases;

    /// <summary>Returns the pointer that a reference such as <c>#/$defs/Line</c> spells; null if it is of another kind or leads nowhere.</summary>
    public static string? PointerIn(JsonElement resource, string reference) =>
        reference is not ['#', .. var fragment] ? null
        // Some writers encode the pointer as a URI, and some do not.
        : Has(resource, fragment) ? fragment
        : Uri.UnescapeDataString(fragment) is var decoded && Has(resource, decoded) ? decoded
        : null;

    public JsonElement At(string pointer) => parts.TryGetValue(pointer, out var part) ? part : JsonPointer.Find(root, pointer) ?? default;

    /// <summary>Returns the reference of a schema, whichever keyword holds it; null if it has none.</summary>
    public static string? ReferenceOf(JsonElement schema) =>
        SchemaKeywords.References.Select(keyword => schema.At(keyword).AsString()).FirstOrDefault(reference => reference is not null);

    /// <summary>Returns where a reference in the schema at <paramref name="from"/> leads; null if that is no schema of this document.</summary>
    public string? Resolve(string from, string reference)
    {
        var halves = reference.Split('#', 2);
        var (address, fragment) = (AddressOf(BaseOf(from), halves[0]), halves is [_, var given] ? given : "");
        if (address is null || !pointersByAddress.TryGetValue(address.AbsoluteUri, out var resource))
            return null;
        // A writer that nests a schema with an $id may still mean the root.
        var target = PointerIn(At(resource), $"#{fragment}") is { } inner
            ? resource + inner
            : pointersByAddress.GetValueOrDefault($"{address.AbsoluteUri}#{fragment}") ?? PointerIn(root, reference);
        return target is not null && At(target).ValueKind is JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False
            ? target
            : null;
    }

    /// <summary>Returns where the reference of the schema at a pointer leads; null if it has none that can be followed.</summary>
    public string? TargetOf(string pointer) => ReferenceOf(At(pointer)) is { } reference ? Resolve(pointer, reference) : null;

    /// <summary>Follows references up to a schema that has none; null if they form a cycle, or too long a chain.</summary>
    public string? EndOf(string pointer)
    {
        for (var hops = 0; hops < MaxHops; hops++)
        {
            if (TargetOf(pointer) is not { } next)
                return pointer;
            pointer = next;
        }
        return null;
    }

    /// <summary>Copies the schema at a pointer, one level at a time. Data, such as a default, is copied as it is.</summary>
    /// <param name="pointer">The schema.</param>
    /// <param name="subschema">Gets a keyword and the pointer of a schema in it, and returns what stands in that schema's place.</param>
    /// <param name="keeps">Chooses the keywords. Null keeps all.</param>
    public JsonNode? Copy(string pointer, Func<string, string, JsonNode?> subschema, Func<string, bool>? keeps = null)
    {
        var schema = At(pointer);
        if (schema.ValueKind != JsonValueKind.Object)
            return Verbatim(schema);
        var copy = new JsonObject();
        foreach (var member in schema.EnumerateObject().Where(member => keeps?.Invoke(member.Name) is not false))
        {
            var (keyword, value, place) = (member.Name, member.Value, JsonPointer.Append(pointer, member.Name));
            copy[keyword] =
                SchemaKeywords.Data.Contains(keyword) ? Verbatim(value)
                : SchemaKeywords.Maps.Contains(keyword) && value.ValueKind == JsonValueKind.Object ? Map(keyword, value, place)
                : Part(keyword, value, place);
        }
        return copy;

        JsonObject Map(string keyword, JsonElement value, string place)
        {
            var map = new JsonObject();
            foreach (var entry in value.EnumerateObject())
                map[entry.Name] = Part(keyword, entry.Value, JsonPointer.Append(place, entry.Name));
            return map;
        }

        JsonNode? Part(string keyword, JsonElement value, string place)
        {
            if (value.ValueKind == JsonValueKind.Array)
                return new JsonArray([.. value.EnumerateArray().Select((item, index) => Part(keyword, item, $"{place}/{index}"))]);
            if (value.ValueKind != JsonValueKind.Object)
                return Verbatim(value);
            parts[place] = value;
            return subschema(keyword, place);
        }
    }

    private static bool Has(JsonElement resource, string pointer) =>
        JsonPointer.Fault(pointer) is null && JsonPointer.Find(resource, pointer) is not null;

    private static JsonNode? Verbatim(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? null : JsonNode.Parse(value.GetRawText());

    private static Uri? AddressOf(Uri around, string reference) =>
        reference.Length == 0 ? around
        : Uri.TryCreate(around, reference, out var address) ? address
        : null;

    /// <summary>Returns the address of the nearest schema around a pointer that has one.</summary>
    private Uri BaseOf(string pointer)
    {
        if (bases is null)
        {
            bases = new(StringComparer.Ordinal) { [""] = NoAddress };
            pointersByAddress[NoAddress.AbsoluteUri] = "";
            Index("", NoAddress);
        }
        while (!bases.ContainsKey(pointer))
            pointer = pointer[..pointer.LastIndexOf('/')];
        return bases[pointer];
    }

    /// <summary>Notes the addresses and anchors of a schema and its subschemas.</summary>
    private void Index(string pointer, Uri around)
    {
        var schema = At(pointer);
        // Before 2019, an $id could be an anchor.
        var id = schema.At("$id").AsString()?.Split('#', 2) ?? [];
        if (id is [{ Length: > 0 } own, ..] && AddressOf(around, own) is { } address)
        {
            bases![pointer] = around = address;
            pointersByAddress.TryAdd(address.AbsoluteUri, pointer);
        }
        foreach (var anchor in new[] { schema.At("$anchor").AsString(), schema.At("$dynamicAnchor").AsString(), id.ElementAtOrDefault(1) })
        {
            if (anchor is { Length: > 0 })
                pointersByAddress.TryAdd($"{around.AbsoluteUri}#{anchor}", pointer);
        }
        Copy(pointer, Visit, keyword => !SchemaKeywords.Data.Contains(keyword));

        JsonNode? Visit(string keyword, string subschema)
        {
            Index(subschema, around);
            return null;
        }
    }
}
