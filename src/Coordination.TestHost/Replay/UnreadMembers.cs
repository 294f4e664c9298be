using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.TestHost;

/// <summary>Finds the members of recorded values that the build's types skip, which a worker does in silence.</summary>
internal sealed class UnreadMembers
{
    private readonly ConcurrentQueue<(JsonElement Json, Type Type)> values = new();

    /// <summary>Returns the path of the first member that has a value and that the type does not declare. Pure.</summary>
    /// <param name="json">The recorded value.</param>
    /// <param name="type">The type that reads it.</param>
    /// <param name="isOwn">Whether the agent wrote the value. It may read part of another's, so then only what looks like a renaming counts.</param>
    private static string? In(JsonElement json, Type type, bool isOwn) => Paths(json, type, isOwn, "").FirstOrDefault();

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

    private static IEnumerable<string> Paths(JsonElement json, Type type, bool isOwn, string path) =>
        (json.ValueKind, ContractOf(type)) switch
        {
            (JsonValueKind.Array, { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } item }) => json.EnumerateArray()
                .SelectMany((one, index) => Paths(one, item, isOwn, $"{path}/{index}")),
            (JsonValueKind.Object, { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } item }) => json.EnumerateObject()
                .SelectMany(one => Paths(one.Value, item, isOwn, $"{path}/{one.Name}")),
            (JsonValueKind.Object, { Kind: JsonTypeInfoKind.Object } contract) => MemberPaths(json, contract, isOwn, path),
            _ => [],
        };

    private static IEnumerable<string> MemberPaths(JsonElement json, JsonTypeInfo contract, bool isOwn, string path)
    {
        var discriminator = contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        if (discriminator is not null && json.TryGetProperty(discriminator, out var name))
        {
            var derived = contract.PolymorphismOptions!.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == name.ToString());
            contract = ContractOf(derived.DerivedType ?? contract.Type) ?? contract;
        }

        var counts =
            !contract.Properties.Any(one => one.IsExtensionData)
            && (
                isOwn
                || contract.Properties.Any(one =>
                    (one.Set is not null || one.AssociatedParameter is not null) && !json.TryGetProperty(one.Name, out _)
                )
            );
        return json.EnumerateObject()
            .Where(member => member.Value.ValueKind != JsonValueKind.Null && member.Name != discriminator)
            .SelectMany(member =>
                contract.Properties.FirstOrDefault(one => one.Name == member.Name) is { } declared
                    ? Paths(
                        member.Value,
                        declared.CustomConverter is null ? declared.PropertyType : typeof(JsonElement),
                        isOwn,
                        $"{path}/{member.Name}"
                    )
                : counts ? [$"{path}/{member.Name}"]
                : []
            );
    }

    private static JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return AgentJson.Reading.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            // The type has a member that JSON cannot describe.
            return null;
        }
    }
}
