using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Keeps one state for each backend, because SQLite has no teams.</summary>
internal sealed class SqliteBackendStore(IUnitOfWorkFactory units) : BackendStore(units)
{
    private static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    protected override Sql Read(string name) =>
        $"""
            SELECT {Sql.Now} AS now, '' AS team, s.version, s.state, (SELECT settings FROM backend WHERE name = {name}) AS settings, NULL AS others
            FROM (SELECT 1) LEFT JOIN backend_state s ON s.name = {name}
            """;

    protected override async Task<bool> SwapAsync(Swap swap, CancellationToken cancellationToken)
    {
        var (name, expected, version, state, wanted, held) = swap;
        Sql write = $"""
            UPDATE backend_state SET version = {version}, state = {state}, wanted = {wanted}, held = {held}, changed_at = {Sql.Now}
            WHERE name = {name} AND version = {expected}
            """;
        if (expected == 0)
        {
            await Units.ExecuteAsync($"DELETE FROM backend_state WHERE changed_at < {-Retention:fromNow}", cancellationToken);
            write =
                $"INSERT INTO backend_state VALUES ({name}, '', {version}, {state}, {wanted}, {held}, {Sql.Now}) ON CONFLICT DO NOTHING";
        }

        return await Units.ExecuteAsync(write, cancellationToken) > 0;
    }
}
