namespace Coordination.Operations;

/// <summary>A version of a shared record, without its value.</summary>
/// <param name="Tenant">The record's tenant.</param>
/// <param name="Name">The record's name.</param>
/// <param name="Version">From 1.</param>
/// <param name="RunId">The run that wrote it; null if a program or an operator did.</param>
/// <param name="StepId">The step that wrote it.</param>
/// <param name="WrittenBy">An agent type, a program or an operator.</param>
/// <param name="WrittenAt">By the database clock.</param>
internal sealed record RecordRow(
    string Tenant,
    string Name,
    long Version,
    Guid? RunId,
    string? StepId,
    string WrittenBy,
    DateTimeOffset WrittenAt
);

/// <summary>The current versions of records, or the versions of one record, the newest first.</summary>
internal sealed record RecordPage(IReadOnlyList<RecordRow> Rows, string? Next);

/// <summary>A version with its value. The value is JSON text, so that a reader does not round its numbers.</summary>
internal sealed record RecordContent(RecordRow Record, string Json);

/// <summary>The version that a write has created.</summary>
internal sealed record RecordWritten(long Version);
