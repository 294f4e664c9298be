using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Reads the members of a program's message. A member of the wrong type throws an <see cref="ArgumentException"/> that names it.</summary>
internal static class JsonMembers
{
    public static JsonElement Null { get; } = JsonElement.Parse("null");

    /// <summary>Returns null if the member is absent or null.</summary>
    public static JsonElement? Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    /// <summary>Returns JSON's null if the member is absent.</summary>
    public static JsonElement Value(this JsonElement json, string name) => json.Member(name) ?? Null;

    public static string Text(this JsonElement json, string name) => json.TextOrNull(name) ?? throw Invalid(name, "a string");

    public static string? TextOrNull(this JsonElement json, string name) =>
        json.Member(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.String ? value.GetString()
        : throw Invalid(name, "a string");

    public static bool Flag(this JsonElement json, string name) => json.Member(name)?.ValueKind == JsonValueKind.True;

    /// <summary>Unlike <see cref="Flag"/>, it refuses a value that is no Boolean.</summary>
    public static bool Choice(this JsonElement json, string name) =>
        json.Member(name)?.ValueKind is null or JsonValueKind.True or JsonValueKind.False
            ? json.Flag(name)
            : throw Invalid(name, "true or false");

    /// <summary>Refuses anything but an object with these members, because an unknown one may be a misspelt limit.</summary>
    public static void RequireKnown(this JsonElement json, string name, params string[] known)
    {
        if (json.ValueKind != JsonValueKind.Object || json.AsMembers().Any(member => !known.Contains(member.Name)))
        {
            throw Invalid(name, $"an object with no other members than {string.Join(", ", known)}");
        }
    }

    public static decimal? Amount(this JsonElement json, string name) =>
        json.Member(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetDecimal(out var number) ? number
        : throw Invalid(name, "a number");

    public static long? Number(this JsonElement json, string name) =>
        json.Amount(name) is not { } number ? null
        : decimal.IsInteger(number) && Math.Abs(number) <= long.MaxValue ? (long)number
        : throw Invalid(name, "a whole number");

    public static int? Count(this JsonElement json, string name) =>
        json.Number(name) is not { } number ? null
        : Math.Abs(number) <= int.MaxValue ? (int)number
        : throw Invalid(name, "a whole number of 32 bits");

    /// <summary>Reads milliseconds. A number beyond the range of <see cref="TimeSpan"/> means forever.</summary>
    public static TimeSpan? Duration(this JsonElement json, string name) =>
        json.Number(name) is not { } ms ? null
        : ms < TimeSpan.MaxValue.TotalMilliseconds ? TimeSpan.FromMilliseconds(ms)
        : TimeSpan.MaxValue;

    public static IReadOnlyList<JsonElement> Items(this JsonElement json, string name) =>
        json.Member(name) is not { } value ? []
        : value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()]
        : throw Invalid(name, "a list");

    public static string[] Texts(this JsonElement json, string name) =>
        [
            .. json.Items(name)
                .Select(item => item.ValueKind == JsonValueKind.String ? item.GetString()! : throw Invalid(name, "a list of strings")),
        ];

    public static ArgumentException Invalid(string name, string expected) => new($"'{name}' must be {expected}.", nameof(name));
}
