using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Finds the member that keeps a value from being written, such as a NaN or a dictionary with tuples as keys. The serializer's own error often lacks it.</summary>
internal static class UnwritableMember
{
    /// <summary>Returns a clause that names the member; empty if no single member is at fault.</summary>
    public static string Clause(object? value) => PathIn(value, depth: 0) is { Length: > 0 } path ? $" because of its member {path}" : "";

    private static string PathIn(object? value, int depth)
    {
        try
        {
            var members =
                value is null || depth == AgentJson.Options.MaxDepth ? [] : AgentJson.Options.GetTypeInfo(value.GetType()).Properties;
            return members.FirstOrDefault(member => member.Get is { } get && !CanWrite(get(value!), member.PropertyType)) is { } faulty
                ? $"/{faulty.Name}{PathIn(faulty.Get!(value!), depth + 1)}"
                : "";
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A getter has thrown, or the type has no contract.
            return "";
        }
    }

    private static bool CanWrite(object? value, Type type)
    {
        try
        {
            JsonSerializer.Serialize(Stream.Null, value, type, AgentJson.Options);
            return true;
        }
        catch (Exception error) when (IsRefusal(error))
        {
            return false;
        }
    }

    /// <summary>Whether the serializer throws this error for a value that it cannot write.</summary>
    public static bool IsRefusal(Exception error) => error is ArgumentException or NotSupportedException or JsonException;
}
