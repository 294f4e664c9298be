using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>Finds the member that keeps a value from being written or read, such as a NaN or an interface. The serializer's own error often lacks it. Pure.</summary>
/// <param name="attempt">Throws for a value of a declared type that is at fault.</param>
/// <param name="allowsNulls">Whether a member that is not nullable may be null.</param>
internal sealed class FaultyMember(Action<object?, Type> attempt, bool allowsNulls)
{
    private readonly HashSet<object> enclosing = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether the serializer throws this error for a value that it cannot write.</summary>
    public static bool IsRefusal(Exception error) =>
        error is ArgumentException or NotSupportedException or JsonException or InvalidOperationException;

    /// <summary>Returns a clause that names the member which cannot be written; empty if no single member is at fault.</summary>
    public static string Clause(object? value, Type type, bool allowsNulls = false) =>
        new FaultyMember((part, declared) => WholeJson.BytesOf(part, declared, allowsNulls), allowsNulls).PathIn(value, type)
            is { Length: > 0 } path
            ? $" because of its member {path}"
            : "";

    /// <summary>Returns the pointer to the member which cannot be read.</summary>
    public static string Unreadable(object value, Type type) =>
        new FaultyMember(
            (part, declared) => AgentJson.ReadAs(WholeJson.Of(part, declared, AgentJson.WithNulls), declared, AgentJson.Results),
            allowsNulls: true
        ).PathIn(value, type);

    /// <summary>Returns the pointers to the members whose name or text has U+0000.</summary>
    public static IEnumerable<string> WithNul(JsonElement json, string pointer = "") =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject()
                .SelectMany(member =>
                    member.Name.Contains('\0') ? [pointer] : WithNul(member.Value, JsonPointer.Append(pointer, member.Name))
                ),
            JsonValueKind.Array => json.EnumerateArray().SelectMany((item, index) => WithNul(item, $"{pointer}/{index}")),
            JsonValueKind.String when json.GetString()!.Contains('\0') => [pointer],
            _ => [],
        };

    private string PathIn(object? value, Type type)
    {
        if (value is null || enclosing.Count == AgentJson.Options.MaxDepth || !enclosing.Add(value))
        {
            return "";
        }

        var path = "";
        try
        {
            var contract = MemberAccess.ContractOf(type);
            contract =
                type == typeof(object) || contract.PolymorphismOptions is not null ? MemberAccess.ContractOf(value.GetType()) : contract;
            foreach (var (index, (_, item)) in MemberAccess.EntriesOf(value, contract).Index())
            {
                if (Fails(item, contract.ElementType!))
                {
                    return $"/{(contract.Kind == JsonTypeInfoKind.Dictionary ? "*" : index)}{PathIn(item, contract.ElementType!)}";
                }
            }

            foreach (var member in contract.Properties.Where(one => one is { Get: not null, CustomConverter: null }))
            {
                path = JsonPointer.Append("", member.Name);
                var part = member.Get!(value);
                if (
                    member.ShouldSerialize?.Invoke(value, part) is not false
                    && (part is null ? !allowsNulls && !member.IsGetNullable : Fails(part, member.PropertyType))
                )
                {
                    return path + PathIn(part, member.PropertyType);
                }
            }

            return "";
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A getter has thrown, or the type has no contract.
            return path;
        }
    }

    private bool Fails(object? value, Type type)
    {
        try
        {
            attempt(value, type);
            return false;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return true;
        }
    }
}
