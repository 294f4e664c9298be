using System.Data.Common;

namespace Coordination.Store;

/// <summary>Reads the <c>team</c> table, the single source of truth for teams.</summary>
internal sealed class TeamStore(IUnitOfWorkFactory units)
{
    private readonly SqlDialect sql = units.Dialect;
    private readonly string table = units.Dialect.Table("team");

    /// <summary>Lists the teams by name. Embedded mode has none.</summary>
    public async Task<IReadOnlyList<Team>> ListAsync(CancellationToken cancellationToken)
    {
        if (sql.IsSqlite)
        {
            return [];
        }

        try
        {
            return await units.QueryAsync(
                // The table of an older schema has no columns for locks and events.
                new Statement(
                    $"""
                    SELECT name, tenant, agents, voters, for_people, COALESCE(to_jsonb(t) ->> 'locks', ''),
                      COALESCE(to_jsonb(t) ->> 'publishes', ''), COALESCE(to_jsonb(t) ->> 'subscribes', '')
                    FROM {table} t ORDER BY name
                    """
                ),
                row => new Team
                {
                    Name = row.GetString(0),
                    Tenant = row.GetString(1),
                    Agents = Names(row.GetString(2)),
                    Voters = Names(row.GetString(3)),
                    ForPeople = row.GetBoolean(4),
                    Locks = Names(row.GetString(5)),
                    Publishes = Names(row.GetString(6)),
                    Subscribes = Names(row.GetString(7)),
                },
                cancellationToken
            );
        }
        catch (DbException error) when (sql.IsMissingTable(error))
        {
            // The database's schema is older than this program.
            return [];
        }
    }

    private static string[] Names(string text) => text.Split(',', StringSplitOptions.RemoveEmptyEntries);
}
