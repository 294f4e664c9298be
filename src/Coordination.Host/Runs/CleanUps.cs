using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Host.Runs;

/// <summary>The clean-up of a step: <c>started</c>, <c>retry</c>, <c>completed</c> or <c>failed</c>.</summary>
internal sealed record CleanUpRow(string StepId, string Status);

/// <summary>Reads the clean-ups of a run from its history.</summary>
internal static class CleanUps
{
    private const string Prefix = "clean-up-";

    /// <summary>Returns null if the run has none.</summary>
    public static async Task<IReadOnlyList<CleanUpRow>?> OfAsync(IQueries views, Guid runId, CancellationToken cancellationToken)
    {
        List<string> events =
        [
            HistoryEvents.CleanUpStarted,
            HistoryEvents.CleanUpRetry,
            HistoryEvents.CleanUpCompleted,
            HistoryEvents.CleanUpFailed,
        ];
        var entries = await views.QueryAsync(
            $"select step_id, event from coordination.coord_v1_history where run_id = {runId} and event {events:in} order by id",
            row => new CleanUpRow(row.Text("step_id"), row.Text("event")[Prefix.Length..]),
            cancellationToken
        );
        return entries.Count == 0 ? null : [.. entries.GroupBy(entry => entry.StepId, StringComparer.Ordinal).Select(step => step.Last())];
    }
}
