using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>One version of a shared record.</summary>
public sealed record RecordVersion
{
    private static readonly JsonSerializerOptions Tolerant = new(AgentJson.Reading)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
    };

    /// <summary>The record's name.</summary>
    public required string Name { get; init; }

    /// <summary>Starts at 1 and rises by one with every write.</summary>
    public required long Version { get; init; }

    /// <summary>The record's value. It is JSON null if the record was cleared or erased, and <see cref="As{T}"/> then returns the type's default.</summary>
    public required JsonElement Value { get; init; }

    /// <summary>The run whose step wrote this version; null if a program or an operator did.</summary>
    public Guid? RunId { get; init; }

    /// <summary>The step that wrote this version, or whose compensation did.</summary>
    public string? StepId { get; init; }

    /// <summary>The agent type, program or operator that wrote this version.</summary>
    public required string WrittenBy { get; init; }

    /// <summary>When it was written, by the database clock.</summary>
    public DateTimeOffset WrittenAt { get; init; }

    /// <summary>Reads the value by the agents' JSON rules. Members that <typeparamref name="T"/> does not declare are ignored.</summary>
    /// <exception cref="JsonException">The value does not fit the type.</exception>
    public T? As<T>() =>
        Value.ValueKind == JsonValueKind.Null && typeof(T) != typeof(JsonElement) ? default : AgentJson.Read<T>(Value, Tolerant);
}
