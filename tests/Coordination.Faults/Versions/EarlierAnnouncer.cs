using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Coordination.Testing;

namespace Coordination.Faults.Versions;

/// <summary>A worker announces itself to a host, and one of them is of an earlier release.</summary>
public static class EarlierAnnouncer
{
    private const string Stored = """
        SELECT NULLIF(r.owner, ''), r.owner IS NOT NULL FROM coordination.agent_instance i
        LEFT JOIN coordination.monitor_turn r ON r.name = 'worker errands ' || i.instance AND r.until_at = i.last_seen_at
        WHERE i.agent_type = 'errands'
        """;

    /// <summary>Returns what the host has stored about the worker's release.</summary>
    /// <param name="earlier"><c>host</c> or <c>worker</c>.</param>
    /// <param name="program">The node program of that process.</param>
    public static async Task<(string? LibraryVersion, bool IsVersioned)> RunAsync(string earlier, string program, CancellationToken ct)
    {
        var logs = Directory
            .CreateDirectory(Path.Combine(Suite.DefaultReports(), $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-announcer", "logs"))
            .FullName;
        await using var world = await World.ForEarlierVersionAsync(ct);
        await using var fleet = new MatrixFleet(
            world,
            new MatrixSettings { Defaults = MatrixSettings.OriginalDefaults },
            await world.NewOutsideDatabaseAsync(ct),
            logs,
            place => place == earlier ? program : null
        );
        await Task.WhenAll(fleet.MigrateAsync(ct), fleet.StartSinkAsync(ct));
        var errands = new Dictionary<string, string> { ["FAULTS_ERRANDS"] = "errands" };
        using var host = fleet.Node("host", "host", errands);
        using var worker = fleet.Node("worker", "worker", errands);

        List<(string? LibraryVersion, bool IsVersioned)> rows = [];
        await Eventually.Until(
            async () =>
            {
                rows = await EvidenceReader.RowsAsync(
                    world.Store,
                    Stored,
                    row => (row.IsDBNull(0) ? null : row.GetString(0), row.GetBoolean(1)),
                    ct
                );
                return rows.Count > 0;
            },
            TimeSpan.FromSeconds(90),
            "the worker's announcement",
            ct
        );
        return rows.Single();
    }
}
