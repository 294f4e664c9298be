namespace Coordination.Operations;

/// <summary>
/// The statements of a team command. Changing a policy locks its table, and running work locks tables in any order. To avoid deadlocks, a command never waits for
/// one of these tables while it holds another.
/// </summary>
/// <param name="Begin">Starts the transaction that excludes other team commands.</param>
/// <param name="Prepare">Prepares the role, in a transaction of its own.</param>
/// <param name="Tables">Repeatable transactions that each lock one table at most.</param>
/// <param name="End">Completes the first transaction.</param>
internal sealed record TeamScript(string[] Begin, string[] Prepare, IReadOnlyList<string[]> Tables, string[] End)
{
    /// <summary>Returns the statements for an administrator to run in a single transaction, which locks all the tables together or none.</summary>
    public IReadOnlyList<string> AsOneTransaction() => [.. Begin, .. Prepare, LockAll(), .. Tables.SelectMany(step => step), .. End];

    private static string LockAll()
    {
        var tables = TableRights.All.Where(right => right.Sees is not null).Select(right => $"ONLY coordination.{right.Table}");
        return $"""
            DO $$ BEGIN
                FOR tries_left IN REVERSE 2000..0 LOOP
                    BEGIN
                        LOCK TABLE {string.Join(", ", tables)} NOWAIT;
                        RETURN;
                    EXCEPTION WHEN lock_not_available THEN
                        IF tries_left = 0 THEN RAISE; END IF;
                        PERFORM pg_sleep(0.01);
                    END;
                END LOOP;
            END $$
            """;
    }
}
