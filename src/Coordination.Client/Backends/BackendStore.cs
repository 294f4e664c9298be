using System.Globalization;
using System.Security.Cryptography;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A worker's access to its team's state of a backend.</summary>
internal abstract class BackendStore(IUnitOfWorkFactory units)
{
    public static BackendStore Of(IUnitOfWorkFactory units) =>
        units.Dialect.IsSqlite ? new SqliteBackendStore(units) : new PostgresBackendStore(units);

    public bool IsEmbedded => units.Dialect.IsEmbedded;

    protected IUnitOfWorkFactory Units => units;

    public async Task<BackendRow> ReadAsync(string name, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            Read(name),
            row => new BackendRow(row.Time("now"), row.Text("team"))
            {
                Version = row.LongOrNull("version") ?? 0,
                State = row.TextOrNull("state") is { } state ? BackendJson.State(state) : new BackendState(),
                Set = row.TextOrNull("settings") is { } settings ? BackendJson.Settings(settings) : null,
                Others = [.. row.TextOrNull("others")?.Split(',').Select(DemandIn) ?? []],
            },
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>Stores a decision. Returns false if the state has changed since it was read as <paramref name="version"/>.</summary>
    public Task<bool> TryWriteAsync(string name, long version, BackendDecision decision, CancellationToken cancellationToken)
    {
        // A counter would repeat its values after an operator's reset.
        var next = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) | 1;
        return SwapAsync(
            new Swap(name, version, next, BackendJson.Write(decision.State), decision.Demand.Wanted, decision.Demand.Held),
            cancellationToken
        );
    }

    protected abstract Sql Read(string name);

    protected abstract Task<bool> SwapAsync(Swap swap, CancellationToken cancellationToken);

    private static TeamDemand DemandIn(string text)
    {
        var parts = text.Split(' ');
        return new TeamDemand(
            parts[0],
            int.Parse(parts[1], CultureInfo.InvariantCulture),
            int.Parse(parts[2], CultureInfo.InvariantCulture)
        );
    }

    protected sealed record Swap(string Name, long Expected, long Version, string State, long Wanted, long Held);
}
