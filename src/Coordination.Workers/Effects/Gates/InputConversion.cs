using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// The host builds a step's locks and its ballot from the caller's JSON, whereas the agent gets what its input type makes of that JSON. These rules relate the
/// two. Pure.
/// </summary>
internal static class InputConversion
{
    /// <summary>Returns why the input is refused if the agent would work on something else than one of its locks names, or null.</summary>
    public static string? LockFault(IEnumerable<string> templates, JsonElement sent, JsonElement converted) =>
        (
            from template in templates
            from pointer in LockNames.Pointers(template)
            let given = JsonPointer.Find(sent, pointer) is { } value ? LockNames.TextOf(value) : null
            let read = Find(converted, pointer) is { } value ? LockNames.TextOf(value) : null
            where given is not null && read is not null && given != read
            let placeholder = $"{{{pointer}}}"
            select $"The input names the lock {LockNames.Quoted(template.Replace(placeholder, given, StringComparison.Ordinal))}, but the agent reads it as "
                + $"{LockNames.Quoted(template.Replace(placeholder, read, StringComparison.Ordinal))}, which is another lock. "
                + $"Send {LockNames.Quoted(read)} at '{pointer}'."
        ).FirstOrDefault();

    /// <summary>Whether the conversion has chosen between two spellings of one member's name. Voters may have judged the other value.</summary>
    public static bool MergesMembers(JsonElement sent, JsonElement converted) => Respellings(sent) > Respellings(converted);

    private static int Respellings(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().Sum(Respellings),
            JsonValueKind.Object => value.GetPropertyCount()
                - value.EnumerateObject().DistinctBy(member => Unspelled(member.Name), StringComparer.Ordinal).Count()
                + value.EnumerateObject().Sum(member => Respellings(member.Value)),
            _ => 0,
        };

    /// <summary>A type may read <c>account_id</c> or <c>AccountId</c>, and write <c>accountId</c>.</summary>
    private static JsonElement? Find(JsonElement value, string pointer)
    {
        JsonElement? found = value;
        foreach (var token in pointer.Split('/').Skip(1))
        {
            found = found is { } parent ? JsonPointer.Find(parent, $"/{token}") ?? Respelled(parent, Unspelled(token)) : null;
        }

        return found;
    }

    private static JsonElement? Respelled(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object
            ? parent
                .EnumerateObject()
                .Where(member => Unspelled(member.Name) == name)
                .Select(member => (JsonElement?)member.Value)
                .FirstOrDefault()
            : null;

    private static string Unspelled(string name) => string.Concat(name.Where(letter => letter is not ('_' or '-'))).ToUpperInvariant();
}
