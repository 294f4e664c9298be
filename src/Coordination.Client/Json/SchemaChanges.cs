using System.Text;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>Describes the difference between two JSON Schemas in words. The schemas may have any shape. Pure.</summary>
internal sealed class SchemaChanges
{
    private const int MaxChanges = 20;
    private const int MaxCharacters = 80;
    private readonly List<string> changes = [];
    private readonly string noun;

    private SchemaChanges(string noun) => this.noun = noun;

    /// <summary>Returns one sentence for each change, or none if the schemas differ at most in spelling and in the order of members and sets.</summary>
    /// <param name="before">The earlier schema; undefined if there was none.</param>
    /// <param name="after">The later schema; undefined if there is none.</param>
    /// <param name="noun">What the sentences call a property.</param>
    public static IReadOnlyList<string> Between(JsonElement before, JsonElement after, string noun = "parameter")
    {
        var found = new SchemaChanges(noun);
        try
        {
            found.Compare(before, after, "");
        }
        catch (InvalidOperationException)
        {
            return before.ValueKind == after.ValueKind && before.GetRawText() == after.GetRawText()
                ? []
                : ["the schema changed, and one version contains text that is not valid Unicode"];
        }

        return found.changes.Count <= MaxChanges
            ? found.changes
            : [.. found.changes.Take(MaxChanges), $"and {found.changes.Count - MaxChanges} more changes"];
    }

    private void Compare(JsonElement before, JsonElement after, string path)
    {
        if (before.ValueKind != JsonValueKind.Object || after.ValueKind != JsonValueKind.Object)
        {
            if (Spelling(before) != Spelling(after))
                changes.Add($"{Subject(path)} {Change(before, after)}");
            return;
        }

        var hasProperties = IsPropertyList(before) && IsPropertyList(after);
        if (hasProperties)
            CompareProperties(before, after, path);
        foreach (var keyword in Names(before).Union(Names(after), StringComparer.Ordinal))
        {
            var (old, now) = (before.At(keyword), after.At(keyword));
            if (hasProperties && keyword is "properties" or "required")
                continue;
            if (keyword == "items" && AreBoth(old, now, JsonValueKind.Object))
                Compare(old, now, $"{path}[]");
            else if (keyword is "$defs" or "definitions" && AreBoth(old, now, JsonValueKind.Object))
                CompareDefinitions(old, now);
            else if (
                keyword is "anyOf" or "oneOf" or "allOf"
                && AreBoth(old, now, JsonValueKind.Array)
                && old.GetArrayLength() == now.GetArrayLength()
            )
                CompareAlternatives(old, now, path);
            else if (keyword == "enum" && AreBoth(old, now, JsonValueKind.Array))
                CompareValues(old, now, path);
            else if (keyword == "type" ? !Set(old).SetEquals(Set(now)) : Spelling(old) != Spelling(now))
                changes.Add($"the {Keyword(keyword)} of {Subject(path)} {Change(old, now)}");
        }
    }

    private void CompareProperties(JsonElement before, JsonElement after, string path)
    {
        var (old, now) = (before.At("properties"), after.At("properties"));
        var (wasRequired, isRequired) = (Required(before), Required(after));
        var removed = Names(old).Except(Names(now), StringComparer.Ordinal).ToList();
        var added = Names(now).Except(Names(old), StringComparer.Ordinal).ToList();
        var kept = Names(old).Intersect(Names(now), StringComparer.Ordinal).Select(name => (Old: name, New: name)).ToList();
        // A rename is only certain enough if one property was replaced by one of the same type.
        if (removed is [var from] && added is [var to] && Set(old.At(from).At("type")).SetEquals(Set(now.At(to).At("type"))))
        {
            changes.Add($"{Subject(Below(path, from))} was renamed to '{Short(Below(path, to))}'");
            kept.Add((from, to));
        }
        else
        {
            changes.AddRange(removed.Select(name => $"{Subject(Below(path, name))} was removed"));
            changes.AddRange(
                added.Select(name => $"{(isRequired.Contains(name) ? "required" : "optional")} {Subject(Below(path, name))} was added")
            );
        }

        foreach (var (oldName, newName) in kept)
            Compare(old.At(oldName), now.At(newName), Below(path, newName));
        var undeclared = wasRequired
            .Union(isRequired, StringComparer.Ordinal)
            .Except(Names(old).Concat(Names(now)), StringComparer.Ordinal);
        foreach (var (oldName, newName) in kept.Concat(undeclared.Select(name => (name, name))))
        {
            if (wasRequired.Contains(oldName) != isRequired.Contains(newName))
                changes.Add($"{Subject(Below(path, newName))} is now {(isRequired.Contains(newName) ? "required" : "optional")}");
        }
    }

    private void CompareDefinitions(JsonElement before, JsonElement after)
    {
        foreach (var name in Names(before).Union(Names(after), StringComparer.Ordinal))
            Compare(before.At(name), after.At(name), name);
    }

    private void CompareAlternatives(JsonElement before, JsonElement after, string path)
    {
        foreach (var (old, now) in before.EnumerateArray().Zip(after.EnumerateArray()))
            Compare(old, now, path);
    }

    private void CompareValues(JsonElement before, JsonElement after, string path)
    {
        var (old, now) = (Set(before), Set(after));
        if (old.Except(now, StringComparer.Ordinal).ToList() is { Count: > 0 } gone)
            changes.Add($"{Subject(path)} no longer allows {Short(string.Join(", ", gone))}");
        if (now.Except(old, StringComparer.Ordinal).ToList() is { Count: > 0 } more)
            changes.Add($"{Subject(path)} now also allows {Short(string.Join(", ", more))}");
    }

    private string Subject(string path) => path.Length == 0 ? "the schema" : $"{noun} '{Short(path)}'";

    private static string Change(JsonElement before, JsonElement after) =>
        before.ValueKind == JsonValueKind.Undefined ? $"was added: {Short(Spelling(after))}"
        : after.ValueKind == JsonValueKind.Undefined ? "was removed"
        : $"changed from {Excerpt(Spelling(before), Spelling(after))} to {Excerpt(Spelling(after), Spelling(before))}";

    /// <summary>Cuts a long text so that its first difference from the other one stays visible.</summary>
    private static string Excerpt(string text, string other) =>
        text.AsSpan().CommonPrefixLength(other) is var common and > MaxCharacters / 2 && Math.Max(text.Length, other.Length) > MaxCharacters
            ? Short($"…{text[(common - MaxCharacters / 4)..]}")
            : Short(text);

    private static string Keyword(string keyword) =>
        keyword is "type" or "description" or "title" or "default" or "format" or "pattern" ? keyword : $"keyword '{Short(keyword)}'";

    private static bool IsPropertyList(JsonElement schema) =>
        schema.At("properties").ValueKind is JsonValueKind.Object or JsonValueKind.Undefined
        && schema.At("required") is var required
        && required.ValueKind is JsonValueKind.Array or JsonValueKind.Undefined
        && required.AsItems().All(name => name.ValueKind == JsonValueKind.String);

    private static bool AreBoth(JsonElement one, JsonElement other, JsonValueKind kind) => one.ValueKind == kind && other.ValueKind == kind;

    private static IEnumerable<string> Names(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object ? value.EnumerateObject().Select(member => member.Name) : [];

    private static HashSet<string> Required(JsonElement schema) =>
        schema.At("required").AsItems().Select(name => name.GetString()!).ToHashSet(StringComparer.Ordinal);

    private static HashSet<string> Set(JsonElement value) =>
        (value.ValueKind == JsonValueKind.Array ? value.AsItems() : [value]).Select(Spelling).ToHashSet(StringComparer.Ordinal);

    private static string Spelling(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? "" : Encoding.UTF8.GetString(CanonicalJson.Of(value));

    private static string Below(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private static string Short(string text) => Text.Bounded(text, MaxCharacters);
}
