namespace Coordination.Client;

/// <summary>The keywords of JSON Schema whose value is not a schema or a list of schemas. An object in any other keyword counts as a schema.</summary>
internal static class SchemaKeywords
{
    /// <summary>A dynamic reference leads to its initial target, because a generated type cannot depend on its use.</summary>
    public static readonly string[] References = ["$ref", "$dynamicRef", "$recursiveRef"];

    /// <summary>They give a schema a name or a dialect, which is wrong in another document.</summary>
    public static readonly string[] Identifiers = ["$id", "$anchor", "$dynamicAnchor", "$recursiveAnchor", "$schema"];

    public static readonly string[] Definitions = ["$defs", "definitions"];

    /// <summary>The names of their members are no keywords.</summary>
    public static readonly string[] Maps =
    [
        .. Definitions,
        "properties",
        "patternProperties",
        "dependentSchemas",
        "dependentRequired",
        "dependencies",
    ];

    /// <summary>Nothing in them is a keyword.</summary>
    public static readonly string[] Data = ["const", "enum", "default", "examples", "example", "discriminator"];
}
