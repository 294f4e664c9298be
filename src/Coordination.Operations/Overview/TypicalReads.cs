using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads typical run durations from the runs that ended last. All viewers share a result for 30 seconds.</summary>
internal sealed class TypicalReads
{
    /// <summary>The number of ended runs that are examined.</summary>
    private static readonly Sql Sample = $"2000";

    private const int MaxKinds = 20;
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(30);
    private readonly Shared<IReadOnlyList<TypicalDuration>> shared;

    public TypicalReads(Reads reads, TimeProvider time) =>
        shared = new(time, Age, cancellationToken => ReadAsync(reads, cancellationToken));

    public Task<IReadOnlyList<TypicalDuration>> GetAsync(CancellationToken cancellationToken) => shared.GetAsync(cancellationToken);

    /// <summary>Computes the durations by run name, the most frequent name first.</summary>
    public static IReadOnlyList<TypicalDuration> Of(IEnumerable<(string Name, long DurationMs)> ended) =>
        [
            .. ended
                .GroupBy(run => run.Name, run => run.DurationMs, StringComparer.Ordinal)
                .Select(kind => (kind.Key, Sorted: kind.Order().ToList()))
                .OrderByDescending(kind => kind.Sorted.Count)
                .ThenBy(kind => kind.Key, StringComparer.Ordinal)
                .Take(MaxKinds)
                .Select(kind => new TypicalDuration(kind.Key, kind.Sorted.Count, At(kind.Sorted, 50), At(kind.Sorted, 95))),
        ];

    // The nearest rank: a duration that a run really had.
    private static long At(List<long> sorted, int percent) => sorted[((sorted.Count * percent + 99) / 100) - 1];

    private static async Task<IReadOnlyList<TypicalDuration>> ReadAsync(Reads reads, CancellationToken cancellationToken) =>
        Of(
            await reads.QueryAsync(
                $"""
                SELECT name, duration_ms FROM (SELECT name, status, duration_ms FROM coordination.monitor_run WHERE ended_at IS NOT NULL
                    ORDER BY ended_at DESC LIMIT {Sample}) AS ended WHERE status = 'completed' AND duration_ms IS NOT NULL
                """,
                row => (row.Text("name"), row.Long("duration_ms")),
                cancellationToken
            )
        );
}
