using System.Text.Json;

namespace Coordination.Host.Exports;

/// <summary>A type of JSON values, in no particular language.</summary>
internal abstract record Shape
{
    public static Shape Any { get; } = new Scalar(ScalarKind.Any);

    public bool AllowsNull => this is OrNull or Scalar { Kind: ScalarKind.Any or ScalarKind.Null };

    /// <summary>The shape without its null and its limits.</summary>
    public Shape Core =>
        this switch
        {
            OrNull nullable => nullable.Inner.Core,
            Limited limited => limited.Inner,
            _ => this,
        };

    /// <summary>This shape and those within it, up to the names of definitions.</summary>
    public IEnumerable<Shape> Parts =>
        (
            this switch
            {
                OrNull nullable => nullable.Inner.Parts,
                Limited limited => limited.Inner.Parts,
                ListOf list => list.Item.Parts,
                MapOf map => map.Value.Parts,
                TupleOf tuple => tuple.Items.SelectMany(item => item.Parts),
                _ => [],
            }
        ).Prepend(this);

    public IEnumerable<Definition> References => Parts.OfType<Named>().Select(named => named.Target);

    public Shape WithNull() => AllowsNull ? this : new OrNull(this);

    public Shape WithoutNull() => this is OrNull nullable ? nullable.Inner : this;

    /// <summary>Whether every language can write the value as a plain constant of this shape.</summary>
    public bool HasConstant(JsonElement value) =>
        (value.ValueKind, Core) switch
        {
            (JsonValueKind.Null, _) => this is OrNull,
            (JsonValueKind.String, Scalar { Kind: ScalarKind.Text }) => true,
            (JsonValueKind.True or JsonValueKind.False, Scalar { Kind: ScalarKind.Boolean }) => true,
            (JsonValueKind.Number, Scalar { Kind: ScalarKind.Number or ScalarKind.Decimal }) => true,
            (JsonValueKind.Number, Scalar { IsInteger: true }) => value.TryGetInt64(out _),
            (_, Literals literals) => literals.Values.Any(one => JsonElement.DeepEquals(one, value)),
            (_, Named { Target.Cases: [Literals literals] }) => literals.HasConstant(value),
            _ => false,
        };
}

internal enum ScalarKind
{
    Any,
    Null,
    Boolean,
    Text,
    Int32,

    /// <summary>An integer whose schema does not say that it exceeds 2^53.</summary>
    Integer,
    Int64,
    Number,
    Decimal,
    Uuid,
    Date,
    Time,

    /// <summary>A time that must end in <c>Z</c>, as Zod requires by default.</summary>
    UtcTime,

    /// <summary>.NET's <see cref="DateTimeOffset"/>, which writes UTC as <c>+00:00</c>.</summary>
    OffsetTime,
}

internal sealed record Scalar(ScalarKind Kind) : Shape
{
    public bool IsInteger => Kind is ScalarKind.Int32 or ScalarKind.Integer or ScalarKind.Int64;

    public bool IsTime => Kind is ScalarKind.Time or ScalarKind.UtcTime or ScalarKind.OffsetTime;
}

/// <summary>One of some strings, integers and Booleans.</summary>
internal sealed record Literals(IReadOnlyList<JsonElement> Values) : Shape;

internal sealed record OrNull(Shape Inner) : Shape;

/// <summary>A number, a string or a list with limits, under their keywords in JSON Schema.</summary>
internal sealed record Limited(Shape Inner, IReadOnlyList<(string Keyword, JsonElement Value)> Limits) : Shape;

internal sealed record ListOf(Shape Item) : Shape;

internal sealed record MapOf(Shape Value) : Shape;

internal sealed record TupleOf(IReadOnlyList<Shape> Items) : Shape;

internal sealed record Named(Definition Read) : Shape
{
    public Definition Target => Read.MergedInto ?? Read;
}

/// <summary>An object's member. Only an optional one has a default.</summary>
internal sealed record Member(string Name, Shape Shape, bool IsRequired, JsonElement? Default, string? Description)
{
    public bool MayBeAbsent => !IsRequired && Default is null;

    /// <summary>Its value, if that is always the same string.</summary>
    public string? FixedText => Shape is Literals { Values: [{ ValueKind: JsonValueKind.String } only] } ? only.GetString() : null;
}

/// <summary>A type with a name: an object with members, or else an alias of one or more cases.</summary>
internal sealed class Definition(string? title, string place, bool isOutput)
{
    public string? Title { get; set; } = title;

    /// <summary>Where it was found, which names it if it has no title.</summary>
    public string Place => place;

    public bool IsOutput => isOutput;

    public string? Description { get; set; }

    public IReadOnlyList<Member> Members { get; set; } = [];

    /// <summary>The shape of an object's other members, if it keeps them.</summary>
    public Shape? Rest { get; set; }

    /// <summary>Null for an object.</summary>
    public IReadOnlyList<Shape>? Cases { get; set; }

    public Definition? MergedInto { get; set; }

    public IEnumerable<Shape> Shapes => Cases ?? Members.Select(member => member.Shape).Append(Rest).OfType<Shape>();

    public IReadOnlyList<Definition> ObjectCases =>
        [.. (Cases ?? []).OfType<Named>().Select(named => named.Target).Where(target => target.Cases is null)];

    /// <summary>The member whose fixed text tells the cases apart, if all of them are objects that have one.</summary>
    public string? Tag =>
        ObjectCases is [var first, ..] objects && objects.Count == Cases!.Count
            ? first
                .Members.Select(member => member.Name)
                .FirstOrDefault(name => objects.Select(one => one.FixedText(name)).OfType<string>().ToHashSet().Count == objects.Count)
            : null;

    public string? FixedText(string name) => Members.FirstOrDefault(member => member.Name == name)?.FixedText;
}
