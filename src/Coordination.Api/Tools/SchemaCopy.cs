using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>Embeds the schemas of agents and operators in other documents. Pure.</summary>
internal static class SchemaCopy
{
    /// <summary>Copies a schema, or the part at a pointer. Its references expect a copy of the whole schema at <paramref name="position"/>.</summary>
    public static JsonNode? Rebased(JsonElement schema, string position, ref bool refers, string pointer = "")
    {
        var hasReference = false;
        var copy = Copy(new SchemaDocument(schema), pointer, ReferenceTo, keepsDefinitions: true);
        refers |= hasReference;
        return copy;

        string ReferenceTo(string target)
        {
            hasReference = true;
            return position + SchemaReferences.FragmentOf(target);
        }
    }

    /// <summary>Copies the schema at a pointer with new targets for its references.</summary>
    public static JsonNode? Copy(SchemaDocument document, string pointer, Func<string, string?> referenceTo, bool keepsDefinitions)
    {
        var copy = document.Copy(
            pointer,
            (_, subschema) => Copy(document, subschema, referenceTo, keepsDefinitions),
            keyword => keepsDefinitions || !SchemaKeywords.Definitions.Contains(keyword)
        );
        if (copy is JsonObject schema)
            SchemaReferences.Rewrite(document, pointer, schema, referenceTo);
        return copy;
    }
}
