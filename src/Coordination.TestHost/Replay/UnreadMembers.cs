using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.TestHost;

/// <summary>Finds the members of recorded values that the build's types skip.</summary>
internal sealed class UnreadMembers
{
    private readonly ConcurrentQueue<(JsonElement Json, Type Type)> values = new();

    /// <summary>Returns the path of the first member that has a value and that the type does not declare. Pure.</summary>
    /// <param name="json">The recorded value.</param>
    /// <param name="type">The type that reads it.</param>
    /// <param name="isOwn">Whether the agent wrote the value. It may read part of another's, so then only what looks like a renaming counts.</param>
    private static string? In(JsonElement json, Type type, bool isOwn) =>
        (
            from one in MemberMatch.Differences(json, type)
            where (isOwn || one.Lacking.Length > 0) && !one.Contract.Properties.Any(member => member.IsExtensionData)
            from member in one.Unknown
            where member.Value.ValueKind != JsonValueKind.Null
            select $"{one.Path}/{member.Name}"
        ).FirstOrDefault();

    /// <summary>Applies to the calling flow.</summary>
    public void Watch() => AgentJson.TolerantReads.Value = (json, type) => values.Enqueue((json.Clone(), type));

    /// <summary>Describes the first skipped member; null if there is none.</summary>
    /// <param name="own">The values that the agent wrote itself.</param>
    public string? Describe(IReadOnlyCollection<JsonElement> own) =>
        (
            from value in values
            let path = In(value.Json, value.Type, isOwn: false)
                ?? (
                    In(value.Json, value.Type, isOwn: true) is { } lost && own.Any(one => JsonElement.DeepEquals(one, value.Json))
                        ? lost
                        : null
                )
            where path is not null
            select $"A recorded result has a value at {path}, which {value.Type.Name} does not read, so the agent goes on without it."
        ).FirstOrDefault();
}
