using System.Globalization;
using System.Net;

namespace Coordination.Operations;

/// <summary>The record that a run's content was erased.</summary>
/// <param name="RunId">The run.</param>
/// <param name="At">The time of the erasure.</param>
/// <param name="JournalFault">What verification found wrong with the journal before the erasure; null if it was intact.</param>
internal sealed record RecordedErasure(Guid RunId, DateTimeOffset At, string? JournalFault)
{
    public string InWords => string.Create(CultureInfo.InvariantCulture, $"erased on {At.UtcDateTime:yyyy-MM-dd}");

    /// <summary>Returns null if the run is not erased.</summary>
    public static Task<RecordedErasure?> FindAsync(IQueries queries, Guid runId, CancellationToken cancellationToken) =>
        queries.FindAsync(
            $"SELECT erased_at, journal_fault FROM coordination.erasure WHERE id = {runId}",
            row => new RecordedErasure(runId, row.Time("erased_at"), row.TextOrNull("journal_fault")),
            cancellationToken
        );

    /// <summary>Returns the refusal of a request that needs the run's content.</summary>
    public Refusal Refuse(string consequence) =>
        Refusal.Of(HttpStatusCode.Conflict, "ERASED", "The run was erased", $"The content of run {RunId} was {InWords}, so {consequence}.");
}
