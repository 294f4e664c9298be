using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The recent refusals of one admission limit. A process records them once a second, so the last ones may be missing.</summary>
internal sealed record RecentRefusals(string LimitId, long Refusals, DateTimeOffset Since)
{
    public static readonly Sql Query = $"""
        SELECT limit_id, sum(refusals) AS refusals, min(at) AS since FROM coordination.admission_refusal
        WHERE at > (SELECT {TimeSpan.FromMinutes(-10):fromNow}) GROUP BY limit_id ORDER BY 2 DESC, 1
        """;

    public static RecentRefusals Read(Row row) => new(row.Text("limit_id"), row.Long("refusals"), row.Time("since"));
}
