using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>A shared record as one attempt of a step sees it.</summary>
/// <typeparam name="T">The record's value.</typeparam>
public sealed class SharedRecord<T>
{
    private readonly StepRecords records;

    internal SharedRecord(string name, StepRecords records)
    {
        (Name, this.records, Version) = (name, records, records.VersionOf(name));
        _ = Read(records.Latest(name));
    }

    /// <summary>The record's name.</summary>
    public string Name { get; }

    /// <summary>The stored version that the step received; 0 if the record has never been written.</summary>
    public long Version { get; }

    /// <summary>A copy of the value, including what this attempt has set; the type's default if there is none. Changing the copy has no effect without <see cref="Set"/>.</summary>
    public T? Value => Read(records.ValueOf(Name));

    private T? Read(JsonElement? stored) =>
        stored is not { ValueKind: not JsonValueKind.Null } json ? default
        : AgentValue.TryRead<T>(json, $"records.{Name}", ReadRules.Tolerant, out var value, out var problem) ? value
        : throw EffectScope.Nested(problem!);

    /// <summary>
    /// Sets the value. The host stores it when it accepts the step's result; if the attempt fails or is suspended, nothing is stored. Stored members that
    /// <typeparamref name="T"/> does not declare are kept, so agents can share a record without sharing a type.
    /// </summary>
    /// <param name="value">The new value. Null clears the record.</param>
    /// <exception cref="PermanentFailure">
    /// The step's records would exceed 32 KB of JSON, the value has U+0000 or, under strict checks, it would not come back equal. The record keeps its value.
    /// </exception>
    /// <exception cref="ArgumentException">The value cannot be written as JSON.</exception>
    public void Set(T? value)
    {
        var json = StoredValue.Write(value, $"The stored {typeof(T).Name}", records.WarnOrRefuse);
        if (!records.TakesNul && FaultyMember.WithNul(json).FirstOrDefault() is { } pointer)
        {
            throw EffectScope.Nested(
                new PermanentFailure(
                    $"The record was not changed: {new ValueLoss(LossKind.Changed, pointer, typeof(T)).Phrase} contains U+0000, which no message can carry.",
                    Contracts.ReasonCode.ContractInvalid
                )
            );
        }

        records.Change(
            Name,
            value,
            before =>
            {
                var node = JsonSerializer.SerializeToNode(json);
                KeepUnknownMembers(node, before, typeof(T));
                return JsonSerializer.SerializeToElement(node, AgentJson.Options);
            }
        );
    }

    private static void KeepUnknownMembers(JsonNode? node, JsonElement? before, Type type)
    {
        var info = AgentJson.Reading.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (
            node is not JsonObject members
            || before is not { ValueKind: JsonValueKind.Object } stored
            // The members of a dictionary, of extension data and of a derived type are the agent's to remove.
            || info is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
            || info.Properties.Any(property => property.IsExtensionData)
        )
        {
            return;
        }

        foreach (var member in stored.EnumerateObject())
        {
            if (info.Properties.FirstOrDefault(property => property.Name == member.Name) is { } declared)
            {
                KeepUnknownMembers(members[member.Name], member.Value, declared.PropertyType);
            }
            else
            {
                members[member.Name] = JsonSerializer.SerializeToNode(member.Value);
            }
        }
    }
}
