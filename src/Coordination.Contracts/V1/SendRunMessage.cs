using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Stores a message for the steps of a run, until one of them reads it. The host publishes <see cref="RunMessageRefused"/> if it cannot.</summary>
[Contract("run.message", 1, 0)]
public sealed record SendRunMessage : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>Identifies the message within the run, so that repeating it stores nothing. 1 to 100 printable ASCII characters.</summary>
    public required string Id { get; init; }

    /// <summary>The name under which agents receive it. 1 to 64 characters from a-z, 0-9, '-' and '_'.</summary>
    public required string Name { get; init; }

    /// <summary>Any JSON, up to 64 KB.</summary>
    public required JsonElement Payload { get; init; }
}

/// <summary>Reports that a <see cref="SendRunMessage"/> was not stored.</summary>
[Contract("run.message-refused", 1, 0)]
public sealed record RunMessageRefused : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>The <see cref="SendRunMessage.Id"/> of the message.</summary>
    public required string Id { get; init; }

    /// <summary><c>unknown-run</c>, <c>run-ended</c>, <c>too-large</c>, <c>too-many</c> or <c>id-conflict</c>. A later version may add causes of up to 64 characters.</summary>
    public required string Cause { get; init; }

    /// <summary>A human-readable description of the cause, up to 500 characters.</summary>
    public required string Detail { get; init; }
}
