using System.Text.Json;

namespace Coordination.Operations;

/// <summary>A field with different values; null is absent. IsIncidental: it differs only in generated ids or times, or is ignored.</summary>
internal sealed record JsonDifference(string Path, JsonElement? A, JsonElement? B, bool IsIncidental);

/// <summary>Compares JSON of two runs by field. The order of members and the notation of numbers and strings do not matter. Pure.</summary>
internal sealed class JsonComparer(GeneratedValues ofA, GeneratedValues ofB, IReadOnlySet<string> ignored)
{
    private const int MaxName = 80;

    /// <summary>Enumerates lazily, so a caller that stops early does not pay for the rest.</summary>
    public IEnumerable<JsonDifference> Compare(string path, JsonElement? a, JsonElement? b) => Compare(path, a, b, isIgnored: false);

    public bool AreEquivalent(JsonElement? a, JsonElement? b) => Compare("", a, b).All(difference => difference.IsIncidental);

    /// <summary>Returns a hash code that is equal for equivalent values.</summary>
    public int HashOf(JsonElement value, bool isOfA)
    {
        var generated = isOfA ? ofA : ofB;
        return value.ValueKind switch
        {
            JsonValueKind.Object => Members(value)
                .Where(member => !ignored.Contains(member.Key))
                .Aggregate(0, (hash, member) => hash ^ HashCode.Combine(member.Key, HashOf(member.Value!.Value, isOfA))),
            JsonValueKind.Array => value.EnumerateArray().Aggregate(1, (hash, item) => HashCode.Combine(hash, HashOf(item, isOfA))),
            JsonValueKind.String => StringComparer.Ordinal.GetHashCode(generated.Mask(JsonText.Of(value))),
            JsonValueKind.Number when !generated.IsRandom(value.GetRawText()) && value.TryGetDouble(out var number) => number.GetHashCode(),
            _ => (int)value.ValueKind,
        };
    }

    /// <summary>Returns the two values as short JSON texts. Long strings are cut around their first difference.</summary>
    public static (string? A, string? B) Show(JsonElement? a, JsonElement? b)
    {
        const int MaxLength = 500;
        var (left, right) = (Whole(a), Whole(b));
        var start = Math.Max(left?.Length ?? 0, right?.Length ?? 0) > MaxLength ? left.AsSpan().CommonPrefixLength(right) - 100 : 0;
        return (Cut(left), Cut(right));

        static string? Whole(JsonElement? value) =>
            value is { ValueKind: JsonValueKind.String } text ? $"\"{JsonText.Of(text)}\"" : value?.GetRawText();

        string? Cut(string? text) => text is null ? null : Excerpt(text, Math.Max(0, start), MaxLength);
    }

    private static string Excerpt(string text, int start, int length)
    {
        // Neither end may split a surrogate pair.
        int Boundary(int at) => at > 0 && at < text.Length && char.IsLowSurrogate(text[at]) ? at - 1 : Math.Min(at, text.Length);
        var (from, to) = (Boundary(start), Boundary(start + length));
        return $"{(from > 0 ? "…" : "")}{text[from..to]}{(to < text.Length ? "…" : "")}";
    }

    private IEnumerable<JsonDifference> Compare(string path, JsonElement? a, JsonElement? b, bool isIgnored)
    {
        switch (a, b)
        {
            case ({ ValueKind: JsonValueKind.Object } left, { ValueKind: JsonValueKind.Object } right):
                var (membersA, membersB) = (Members(left), Members(right));
                return membersA
                    .Keys.Union(membersB.Keys, StringComparer.Ordinal)
                    .SelectMany(name =>
                        Compare(
                            $"{path}{(path.Length == 0 ? "" : ".")}{Excerpt(name, 0, MaxName)}",
                            membersA.GetValueOrDefault(name),
                            membersB.GetValueOrDefault(name),
                            isIgnored || ignored.Contains(name)
                        )
                    );
            case ({ ValueKind: JsonValueKind.Array } left, { ValueKind: JsonValueKind.Array } right):
                return Items(left)
                    .Zip(Items(right))
                    .Take(Math.Max(left.GetArrayLength(), right.GetArrayLength()))
                    .SelectMany((pair, index) => Compare($"{path}[{index}]", pair.First, pair.Second, isIgnored));
            case ({ ValueKind: JsonValueKind.String } left, { ValueKind: JsonValueKind.String } right):
                var (textA, textB) = (JsonText.Of(left), JsonText.Of(right));
                return textA == textB ? [] : [new(path, a, b, isIgnored || ofA.Mask(textA) == ofB.Mask(textB))];
            case ({ ValueKind: JsonValueKind.Number } left, { ValueKind: JsonValueKind.Number } right):
                var areRandom = ofA.IsRandom(left.GetRawText()) && ofB.IsRandom(right.GetRawText());
                return AreEqualNumbers(left, right) ? [] : [new(path, a, b, isIgnored || areRandom)];
            default:
                return a?.ValueKind == b?.ValueKind ? [] : [new(path, a, b, isIgnored)];
        }
    }

    private static bool AreEqualNumbers(JsonElement a, JsonElement b)
    {
        try
        {
            return a.GetRawText() == b.GetRawText() || JsonElement.DeepEquals(a, b);
        }
        catch (ArgumentOutOfRangeException)
        {
            // An exponent does not fit into 32 bits.
            return false;
        }
    }

    private static Dictionary<string, JsonElement?> Members(JsonElement value)
    {
        var members = new Dictionary<string, JsonElement?>(StringComparer.Ordinal);
        foreach (var member in value.EnumerateObject())
            members[JsonText.NameOf(member)] = member.Value;
        return members;
    }

    /// <summary>The items, followed by nulls without end.</summary>
    private static IEnumerable<JsonElement?> Items(JsonElement array) =>
        array.EnumerateArray().Select(item => (JsonElement?)item).Concat(Enumerable.Repeat<JsonElement?>(null, int.MaxValue));
}
