using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>
/// Keeps transactions of the product's processes open: each that writes certain rows waits in its COMMIT, with everything it has locked, until the test lets it go. A deferred
/// trigger runs at that moment, and waits for a lock that the test has.
/// </summary>
internal sealed class HeldCommits : IAsyncDisposable
{
    private static int keys;
    private readonly IUnitOfWorkFactory units;
    private readonly IUnitOfWork holder;
    private readonly int key = Interlocked.Increment(ref keys);

    private HeldCommits(IUnitOfWorkFactory units) => (this.units, holder) = (units, units.Create());

    /// <param name="units">Whose database.</param>
    /// <param name="table">Which table is written.</param>
    /// <param name="rows">A condition for the row as written, <c>NEW</c>.</param>
    public static async Task<HeldCommits> OfAsync(IUnitOfWorkFactory units, string table, string rows)
    {
        var held = new HeldCommits(units);
        await held.holder.QueryAsync(new Statement($"SELECT pg_advisory_xact_lock({held.key})"), _ => 0);
        await units.ExecuteAsync(
            new Statement(
                $"CREATE FUNCTION coordination.hold_{held.key}() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 AS "
                    + $"'BEGIN PERFORM pg_advisory_xact_lock_shared({held.key}); RETURN NULL; END'"
            )
        );
        await units.ExecuteAsync(
            new Statement(
                $"CREATE CONSTRAINT TRIGGER hold_{held.key} AFTER INSERT OR UPDATE ON coordination.{table} DEFERRABLE INITIALLY DEFERRED "
                    + $"FOR EACH ROW WHEN ({rows}) EXECUTE FUNCTION coordination.hold_{held.key}()"
            )
        );
        return held;
    }

    /// <summary>Returns when a transaction has done all it does and waits in its COMMIT.</summary>
    public Task ArrivesAsync() => UntilWaitingAsync(units, $"l.locktype = 'advisory' AND l.objid = {key}", "a transaction to be held");

    /// <summary>Returns when a transaction waits for a row that another one has locked.</summary>
    public static Task MeetAsync(IUnitOfWorkFactory units) =>
        UntilWaitingAsync(units, "l.locktype IN ('transactionid', 'tuple')", "one transaction to wait for the other");

    /// <summary>What was held commits, and nothing is held any more.</summary>
    public ValueTask LetGoAsync() => holder.DisposeAsync();

    public ValueTask DisposeAsync() => LetGoAsync();

    private static Task UntilWaitingAsync(IUnitOfWorkFactory units, string which, string what) =>
        Eventually.Until(
            async () =>
                (
                    await units.QueryAsync(
                        new Statement(
                            "SELECT count(*) FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid "
                                + $"WHERE a.datname = current_database() AND NOT l.granted AND {which}"
                        ),
                        row => row.GetInt64(0)
                    )
                )[0] > 0,
            Fleet.Soon,
            what
        );
}
