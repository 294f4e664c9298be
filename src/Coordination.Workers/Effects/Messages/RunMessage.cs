namespace Coordination.Workers;

/// <summary>A message that was sent to the run. Its payload is data from the sender, so validate it like any input.</summary>
public sealed record RunMessage<T>
{
    /// <summary>The id that the sender gave it, unique within the run.</summary>
    public required string Id { get; init; }

    /// <summary>The name under which it was sent.</summary>
    public required string Name { get; init; }

    /// <summary>The content.</summary>
    public required T Payload { get; init; }

    /// <summary>When it was stored, by the database clock.</summary>
    public required DateTimeOffset SentAt { get; init; }
}
