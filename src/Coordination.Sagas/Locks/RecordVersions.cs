using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Locks;

/// <summary>The versions of the shared records that a step received, as the history keeps them: a JSON object with a version for each name.</summary>
internal static class RecordVersions
{
    /// <summary>The member of the history entry of the grant.</summary>
    public const string Member = "records";

    public static string? Write(IReadOnlyDictionary<string, RecordValue> records) =>
        records.Count == 0
            ? null
            : JsonSerializer.Serialize(
                new SortedDictionary<string, long>(records.ToDictionary(one => one.Key, one => one.Value.Version), StringComparer.Ordinal),
                AgentJson.Options
            );

    public static IReadOnlyDictionary<string, long> Read(string text) => JsonSerializer.Deserialize<Dictionary<string, long>>(text)!;
}
