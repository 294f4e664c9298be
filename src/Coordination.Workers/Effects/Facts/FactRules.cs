using System.Globalization;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Compares a call's arguments with trusted facts. Whatever is missing or ambiguous matches nothing. Pure.</summary>
internal static class FactRules
{
    /// <summary>The kind of the fact that holds the run's verified caller.</summary>
    public const string Caller = "caller";

    public const string UnguardedSource =
        "a tool that has arguments may supply facts only if it also requires one. Otherwise a model could look up anything, and so make it trusted";

    private const int ExactDigits = 28;

    /// <summary>Returns what is wrong with a tool's declarations, or null.</summary>
    public static string? Fault(RequiredFact? required, IEnumerable<(string Kind, string Pointer)> trusts) =>
        required switch
        {
            null => null,
            _ when !required.Arguments.Any() => "a required fact needs a condition on an argument",
            _ when !Enum.IsDefined(required.Otherwise) => "a call without a fact must lead to a question or to a refusal",
            _ => KindFault(required.Kind) ?? First(required.Equal.Values.Concat(required.AtMost.Values).Select(ConditionFault)),
        } ?? First(trusts.Select(part => KindFault(part.Kind) ?? JsonPointer.Fault(part.Pointer)));

    public static string? KindFault(string? kind) =>
        string.IsNullOrWhiteSpace(kind) || kind.Length > 100 || kind.Any(char.IsControl)
            ? "the kind of a fact must be 1 to 100 printable characters"
            : null;

    /// <summary>Returns the parts of a result that a pointer names. Its token <c>*</c> stands for each element of an array.</summary>
    public static IEnumerable<JsonElement> Parts(JsonElement result, string pointer)
    {
        IEnumerable<JsonElement> parts = [result];
        foreach (var token in JsonPointer.Tokens(pointer))
        {
            parts = parts.SelectMany(part =>
                token == "*" ? part.AsItems()
                : JsonPointer.Find(part, JsonPointer.Append("", token)) is { } member ? [member]
                : []
            );
        }

        return parts.Where(part => part.ValueKind != JsonValueKind.Null);
    }

    /// <summary>Returns why no single fact permits the call, or null if one does. The text has no values, because logs and marks show it.</summary>
    public static string? Mismatch(RequiredFact required, JsonElement arguments, IEnumerable<JsonElement> facts)
    {
        var given = required.Arguments.ToDictionary(name => name, name => ValuesOf(arguments, name), StringComparer.Ordinal);
        if (given.Where(one => one.Value is []).Select(one => one.Key).ToList() is [_, ..] missing)
        {
            return $"The call has no single value for {Named(missing)}, which must match a trusted fact.";
        }

        (List<string> Unequal, List<string> Excessive)? closest = null;
        foreach (var fact in facts)
        {
            var (unequal, excessive) = (Failing(required.Equal, fact, AreIn), Failing(required.AtMost, fact, AreAtMost));
            if (unequal.Count + excessive.Count == 0)
            {
                return null;
            }

            if (closest is not { } best || (unequal.Count, excessive.Count).CompareTo((best.Unequal.Count, best.Excessive.Count)) < 0)
            {
                closest = (unequal, excessive);
            }
        }

        return closest switch
        {
            null => $"The step has no trusted fact of the kind '{required.Kind}' for {Named(required.Arguments)}.",
            { Unequal: [_, ..] names } => $"No trusted fact of the kind '{required.Kind}' matches {Named(names)}.",
            { Excessive: var names } => Excess(required, names),
        };

        List<string> Failing(IDictionary<string, string> conditions, JsonElement fact, Func<List<JsonElement>, JsonElement, bool> holds) =>
            [
                .. conditions
                    .Where(one => JsonPointer.Find(fact, one.Value) is not { } value || !holds(given[one.Key], value))
                    .Select(one => one.Key)
                    .Order(StringComparer.Ordinal),
            ];
    }

    public static string Excess(RequiredFact required, IEnumerable<string> arguments) =>
        $"No trusted fact of the kind '{required.Kind}' allows the amount in {Named(arguments)}.";

    private static string? First(IEnumerable<string?> faults) => faults.FirstOrDefault(fault => fault is not null);

    /// <summary>Two such tokens could select from different elements, as if they were two facts.</summary>
    private static string? ConditionFault(string pointer) =>
        JsonPointer.Fault(pointer)
        ?? (
            JsonPointer.Tokens(pointer).Contains("*")
                ? $"the condition '{pointer}' must not have a '*': trust each element as a fact"
                : null
        );

    private static string Named(IEnumerable<string> arguments) =>
        arguments.Select(name => $"'{name}'").ToList() is var names && names is [var only]
            ? $"the argument {only}"
            : $"the arguments {string.Join(", ", names)}";

    /// <summary>Returns every value of an argument, with the elements of each array on its path; none if any of them is missing.</summary>
    public static List<JsonElement> ValuesOf(JsonElement arguments, string path)
    {
        List<JsonElement> values = [arguments];
        foreach (var name in path.Split('.'))
        {
            values = [.. values.SelectMany(value => Elements(MemberOf(value, name)))];
        }

        return values.Exists(value => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null) ? [] : values;
    }

    /// <summary>A target may read the first or the last of two members, and may ignore their case.</summary>
    private static JsonElement MemberOf(JsonElement owner, string name) =>
        owner.AsMembers().Where(member => member.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is [var only]
        && only.NameEquals(name)
            ? only.Value
            : default;

    /// <summary>A target may take an empty list to mean all, so it counts as missing.</summary>
    public static IEnumerable<JsonElement> Elements(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.AsItems().DefaultIfEmpty() : [value];

    private static bool AreIn(List<JsonElement> values, JsonElement trusted) =>
        values.TrueForAll(value => Elements(trusted).Any(one => one.ValueKind == value.ValueKind && JsonElement.DeepEquals(one, value)));

    /// <summary>The limit applies to the sum, or a list could repeat the largest amount.</summary>
    private static bool AreAtMost(List<JsonElement> values, JsonElement limit) =>
        values.Aggregate(AmountOf(limit), (left, value) => AmountOf(value) is { } amount && amount <= left ? left - amount : null)
            is not null;

    /// <summary>
    /// Python writes a <c>Decimal</c> as a string, such as <c>1E+2</c>. A text with a separator or a negative exponent is no amount, because a target may
    /// read it as a larger one. Nor is a number that would be rounded.
    /// </summary>
    public static decimal? AmountOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Number => Parse(value.GetRawText()),
            JsonValueKind.String when value.GetString() is { } text && !text.Contains('-', StringComparison.Ordinal) => Parse(text),
            _ => null,
        };

    private static decimal? Parse(string text) =>
        text.Length <= ExactDigits
        && decimal.TryParse(text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var amount)
            ? amount
            : null;
}
