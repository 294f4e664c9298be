using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Gateway;

namespace Coordination.Host.Exports;

/// <summary>A place in a contract that a module cannot hold exactly.</summary>
/// <param name="Place">The contract, its side and the path of a member.</param>
/// <param name="Reason">What stands there.</param>
/// <param name="Kind">The kind of number, which only some languages lack. Null if no module can hold it.</param>
internal sealed record Loss(string Place, string Reason, ScalarKind? Kind = null);

/// <summary>Reads the shape of one JSON Schema, as .NET, Pydantic and Zod write them.</summary>
internal sealed class SchemaReader(JsonElement root, bool isOutput, List<Loss> losses)
{
    private const int MaxDepth = 200;
    private const int MaxSchemas = 20_000;
    private static readonly string[] Unsupported = ["allOf", "not", "if", "dependentSchemas"];

    private readonly SchemaDocument document = new(root);
    private readonly Dictionary<string, Definition> definitions = new(StringComparer.Ordinal);
    private int count;

    /// <summary>The root loses the null that .NET allows for every class.</summary>
    /// <exception cref="ArgumentException">The schema is malformed.</exception>
    /// <exception cref="InvalidOperationException">The schema is too large.</exception>
    public Shape Read(string path, string name) =>
        Read(new Place("", path, name)) is var shape
        && document.At("").Value("type").ValueKind == JsonValueKind.Array
        && shape.Core is Named
            ? shape.WithoutNull()
            : shape;

    private Shape Read(Place place)
    {
        if (place.Depth > MaxDepth || ++count > MaxSchemas)
            throw new InvalidOperationException($"It has more than {MaxDepth} levels or {MaxSchemas} parts.");
        var schema = At(place);
        if (schema.ValueKind != JsonValueKind.Object)
            return schema.ValueKind == JsonValueKind.True ? Shape.Any : Lose(place, "has a schema that allows no value");

        var shape = definitions.TryGetValue(place.Pointer, out var known) ? new Named(known) : ReadNew(schema, place);
        return schema.Flag(DotNetSchema.NotNull) && !place.IsReferenced ? shape.WithoutNull()
            : ListsNull(schema) ? shape.WithNull()
            : shape;
    }

    private Shape ReadNew(JsonElement schema, Place place)
    {
        if (SchemaDocument.ReferenceOf(schema) is { } reference)
            return Follow(reference, place);
        if (schema.Items("allOf").Count == 1 && schema.Member("properties") is null)
            return Read(place.Inside("allOf", "0"));
        if (Unsupported.FirstOrDefault(keyword => schema.Member(keyword) is not null) is { } unsupported)
            return Lose(place, $"has a schema with '{unsupported}'");
        if (schema.TryGetProperty("const", out var constant))
            return ReadValues([constant], schema, place);
        if (schema.Member("enum") is not null)
            return ReadValues(schema.Items("enum"), schema, place);
        if (UnionKeyword(schema) is { } union)
            return schema.Member("properties") is null
                ? ReadUnion(union, schema, place)
                : Lose(place, $"has a schema with both members and '{union}'");

        return TypesOf(schema).Where(type => type != "null").ToList() switch
        {
            [] when ListsNull(schema) => new Scalar(ScalarKind.Null),
            [] => schema.Member("properties") is null ? Shape.Any : ReadObject(schema, place),
            [var only] => ReadType(only, schema, place),
            var several => Alias(schema, place, () => [.. several.Select(type => ReadType(type, schema, place with { IsCase = true }))]),
        };
    }

    private Shape Follow(string reference, Place place)
    {
        if (document.Resolve(place.Pointer, reference) is not { } pointer)
            return Lose(place, "refers to a schema that the contract does not contain");

        var schema = document.At(pointer);
        var target = place with { Pointer = pointer, Depth = place.Depth + 1, Followed = place.Followed.Add(pointer), IsReferenced = true };
        if (!place.Followed.Contains(pointer) || definitions.ContainsKey(pointer))
            return Read(target);
        // A list or a dictionary contains itself, so it needs a name.
        return schema.Member("type") is null
            ? Lose(place, "refers only to itself")
            : Alias(schema, target, () => [ReadNew(schema, target)]);
    }

    private Shape ReadValues(IReadOnlyList<JsonElement> all, JsonElement schema, Place place)
    {
        List<JsonElement> values = [.. all.Where(value => value.ValueKind != JsonValueKind.Null)];
        if (values.Count == 0)
            return new Scalar(ScalarKind.Null);
        if (!values.All(IsLiteral))
            return Lose(place, "has fixed values other than strings, integers and Booleans");
        return values.Count == 1 && schema.Member("enum") is null
            ? new Literals(values)
            : Alias(schema, place, () => [new Literals(values)]);

        static bool IsLiteral(JsonElement value) =>
            value.ValueKind is JsonValueKind.String or JsonValueKind.True or JsonValueKind.False
            || (value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) && SchemaLimits.IsSafe(number));
    }

    private Shape ReadUnion(string keyword, JsonElement schema, Place place)
    {
        // .NET requires the discriminator beside the cases.
        var cases = schema
            .Items(keyword)
            .Select((one, index) => (Schema: one, Place: place.Inside(keyword, $"{index}") with { Required = schema.Texts("required") }))
            .Where(one => TypesOf(one.Schema) is not ["null"])
            .Select(one => one.Place)
            .ToList();
        if (cases is [var only] && schema.Member("required") is null)
            return Read(only);
        if (cases.Count == 0)
            return new Scalar(ScalarKind.Null);
        return Alias(schema, place, () => [.. cases.Select(one => Read(one with { Name = $"{place.Name} {CaseName(At(one))}" }))]);

        static string CaseName(JsonElement one) =>
            MembersOf(one, "properties").Select(member => member.Value.Member("const")?.ToString()).FirstOrDefault(tag => tag is not null)
            ?? "case";
    }

    private Shape ReadType(string type, JsonElement schema, Place place)
    {
        var shape = type switch
        {
            "object" => ReadObject(schema, place),
            "array" => ReadArray(schema, place),
            "boolean" => new Scalar(ScalarKind.Boolean),
            "string" or "integer" or "number" => new Scalar(SchemaLimits.KindOf(type, schema)),
            _ => Lose(place, "has an unknown type"),
        };
        if (shape is Scalar { Kind: ScalarKind.Decimal or ScalarKind.Int64 } number)
            losses.Add(new(place.Path, number.IsInteger ? "is a 64-bit integer" : "is a decimal", number.Kind));
        return SchemaLimits.Apply(shape, schema, reason => Lose(place, reason));
    }

    private Shape ReadArray(JsonElement schema, Place place)
    {
        var hasItems = schema.Member("items") is { ValueKind: not JsonValueKind.False };
        if (schema.Items("prefixItems") is not { Count: > 0 } items)
            return new ListOf(hasItems ? Read(place.Item("items")) : Shape.Any);
        return hasItems || schema.Count("minItems") < items.Count
            ? new ListOf(Lose(place, "is a tuple of varying length"))
            : new TupleOf([.. items.Select((_, index) => Read(place.Item("prefixItems", $"{index}")))]);
    }

    private Shape ReadObject(JsonElement schema, Place place)
    {
        var hasRest = schema.Member("additionalProperties") is { ValueKind: not JsonValueKind.False };
        var isClosed = !hasRest && schema.Member("additionalProperties") is not null;
        if (schema.Member("properties") is null && MembersOf(schema, "patternProperties") is [var pattern] && !hasRest)
            return new MapOf(Read(place.Item("patternProperties", pattern.Name)));
        if (schema.Member("properties") is null && !isClosed)
            return new MapOf(hasRest ? Read(place.Item("additionalProperties")) : Shape.Any);

        var definition = Define(schema, place);
        var required = schema.Texts("required").Concat(place.Required).ToHashSet(StringComparer.Ordinal);
        var inner = place with { Name = definition.Title ?? place.Name, Followed = [] };
        definition.Members = [.. MembersOf(schema, "properties").Select(one => ReadMember(one, required.Contains(one.Name), inner))];
        definition.Rest = hasRest ? Read(inner.Item("additionalProperties")) : null;
        return new Named(definition);
    }

    private Member ReadMember(JsonProperty member, bool isRequired, Place owner)
    {
        var (name, schema) = (member.Name, member.Value);
        var shape = Read(owner.Inside("properties", name) with { Path = $"{owner.Path}/{name}", Name = $"{owner.Name} {name}" });
        JsonElement? fallback =
            !isRequired
            && schema.ValueKind == JsonValueKind.Object
            && schema.TryGetProperty("default", out var value)
            && (value.ValueKind != JsonValueKind.Null || shape.AllowsNull)
                ? value
                : null;
        return new(name, shape, isRequired, fallback, schema.TextOrNull("description"));
    }

    private Named Alias(JsonElement schema, Place place, Func<IReadOnlyList<Shape>> readCases)
    {
        var definition = Define(schema, place);
        definition.Cases = readCases();
        return new Named(definition);
    }

    /// <summary>The definition is known before its parts are read, because it may contain itself.</summary>
    private Definition Define(JsonElement schema, Place place)
    {
        var tokens = JsonPointer.Tokens(place.Pointer);
        // Zod numbers the recursive types that have no id.
        var key = tokens is ["$defs" or "definitions", var name] && !name.StartsWith("__", StringComparison.Ordinal) ? name : null;
        var definition = new Definition(schema.TextOrNull("title") ?? key, place.Name, isOutput)
        {
            Description = tokens is [.., "properties", _] ? null : schema.TextOrNull("description"),
        };
        if (!place.IsCase)
            definitions[place.Pointer] = definition;
        return definition;
    }

    private Shape Lose(Place place, string reason)
    {
        losses.Add(new(place.Path, reason));
        return Shape.Any;
    }

    private JsonElement At(Place place) => document.At(place.Pointer);

    private static string? UnionKeyword(JsonElement schema) =>
        schema.Member("anyOf") is not null ? "anyOf"
        : schema.Member("oneOf") is not null ? "oneOf"
        : null;

    private static bool ListsNull(JsonElement schema) =>
        TypesOf(schema).Contains("null")
        || schema.Items("enum").Any(value => value.ValueKind == JsonValueKind.Null)
        || (UnionKeyword(schema) is { } keyword && schema.Items(keyword).Any(one => TypesOf(one) is ["null"]));

    private static string[] TypesOf(JsonElement schema) =>
        schema.Value("type").ValueKind == JsonValueKind.String ? [schema.Text("type")] : schema.Texts("type");

    private static List<JsonProperty> MembersOf(JsonElement schema, string keyword) =>
        schema.Member(keyword) is { } members ? [.. members.EnumerateObject()] : [];

    /// <summary>A schema's pointer, the path of its values for messages, and the name of a type there that has no title.</summary>
    private sealed record Place(string Pointer, string Path, string Name)
    {
        public int Depth { get; init; }

        /// <summary>The references since the nearest object.</summary>
        public ImmutableHashSet<string> Followed { get; init; } = [];

        /// <summary>The members that the enclosing union requires.</summary>
        public IReadOnlyList<string> Required { get; init; } = [];

        /// <summary>Whether a reference has led here. Its own place says whether null is allowed.</summary>
        public bool IsReferenced { get; init; }

        /// <summary>Whether only one of the schema's several types is being read.</summary>
        public bool IsCase { get; init; }

        public Place Inside(params string[] tokens) =>
            new(tokens.Aggregate(Pointer, JsonPointer.Append), Path, Name) { Depth = Depth + 1, Followed = Followed };

        public Place Item(params string[] tokens) => Inside(tokens) with { Path = $"{Path}/*", Name = $"{Name} item" };
    }
}
