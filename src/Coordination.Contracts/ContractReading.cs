using System.ComponentModel;
using Coordination.Contracts.V1;

namespace Coordination.Contracts;

/// <summary>The result of reading a body: a valid message, or the reasons why it was refused.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ContractReading
{
    /// <summary>The message, or null if it was refused.</summary>
    public object? Message { get; init; }

    /// <summary>The contract that the message declares, if this build knows it.</summary>
    public ContractInfo? Contract { get; init; }

    /// <summary>The <see cref="ReasonCode"/> of the first problem, or null if the message was accepted.</summary>
    public string? Reason => Problems.Count == 0 ? null : Problems[0].Code;

    /// <summary>The validation errors. Empty if the message was accepted.</summary>
    public IReadOnlyList<Problem> Problems { get; init; } = [];

    /// <summary>Whether the message was accepted.</summary>
    public bool Ok => Message is not null;
}

/// <summary>The result of reading the envelope headers: an envelope, or the validation errors.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EnvelopeReading
{
    /// <summary>The envelope, or null if a header is missing or malformed.</summary>
    public Envelope? Envelope { get; init; }

    /// <summary>
    /// The validation errors, with the code <see cref="ReasonCode.ContractInvalid"/>. Empty if the envelope was accepted.
    /// </summary>
    public IReadOnlyList<Problem> Problems { get; init; } = [];

    /// <summary>Whether the envelope was accepted.</summary>
    public bool Ok => Envelope is not null;
}
