using System.Text.Json;
using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Coordination.Testing;

namespace Coordination.Faults.Versions;

/// <summary>A worker of an earlier release calls a model beside today's host.</summary>
public static class EarlierSpender
{
    private const string AgentType = "errands";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>Runs one step, and returns the rows of <c>coord_v1_spend</c> once the host has settled them. Each call reports 11 tokens and has no price.</summary>
    /// <param name="program">The worker's node program.</param>
    public static async Task<IReadOnlyList<(string AgentType, long Calls, long Tokens, long UnknownCalls)>> RunAsync(
        string? program,
        int calls,
        CancellationToken ct
    )
    {
        var logs = Directory
            .CreateDirectory(Path.Combine(Suite.DefaultReports(), $"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}-spender", "logs"))
            .FullName;
        await using var world = await World.ForEarlierVersionAsync(ct);
        await using var fleet = new MatrixFleet(
            world,
            new MatrixSettings { Defaults = MatrixSettings.OriginalDefaults },
            await world.NewOutsideDatabaseAsync(ct),
            logs,
            place => place == "worker" ? program : null
        );
        await Task.WhenAll(fleet.MigrateAsync(ct), fleet.StartSinkAsync(ct));
        var errands = new Dictionary<string, string> { ["FAULTS_ERRANDS"] = AgentType };
        using var host = fleet.Node("host", "host", errands);
        using var worker = fleet.Node("worker", "worker", errands);
        await Eventually.Until(() => host.IsUp && worker.IsUp, MaxWait, "the host and the worker to start", ct);

        await worker.SayAsync("send");
        // Every third errand is a model call.
        await host.SayAsync($"submit {JsonSerializer.Serialize(new { runId = Guid.NewGuid(), agentType = AgentType, count = 3 * calls })}");
        const string Settled =
            "SELECT 1 FROM coordination.run WHERE ended_at IS NOT NULL AND NOT EXISTS (SELECT FROM coordination.spend WHERE NOT settled)";
        await Eventually.Until(
            async () => (await EvidenceReader.RowsAsync(world.Store, Settled, _ => true, ct)).Count > 0,
            MaxWait,
            "the run to end and its calls to be settled",
            ct
        );
        return await EvidenceReader.RowsAsync(
            world.Store,
            "SELECT agent_type, sum(calls)::bigint, sum(tokens)::bigint, sum(unknown_calls)::bigint FROM coordination.coord_v1_spend GROUP BY agent_type",
            row => (row.GetString(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3)),
            ct
        );
    }
}
