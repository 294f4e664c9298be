using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Tells whether hosts of an earlier release may still use the database. A migration notes that in a PostgreSQL database that has runs, and
/// <c>coordination migrate --finish</c> removes the note. Until then, no run is split.
/// </summary>
internal sealed class PendingUpgrade
{
    /// <summary>A query takes its decision out of the group commit, so most decisions use the last answer.</summary>
    private const int AnswersPerQuery = 64;

    private volatile bool isFinished;
    private int answersLeft;

    /// <summary>Whether the database has the table <c>pending_upgrade</c>. A SQLite file has one process, so it needs none.</summary>
    public static bool IsRecorded(SqlDialect dialect) => !dialect.IsSqlite;

    public async ValueTask<bool> IsPendingAsync(RunDelivery delivery)
    {
        if (isFinished || !IsRecorded(delivery.Work.Dialect))
            return false;
        if (Interlocked.Decrement(ref answersLeft) >= 0)
            return true;
        var pending = await delivery.Work.QueryAsync(
            $"SELECT feature FROM coordination.pending_upgrade WHERE feature = 'split-runs'",
            row => row.Text("feature"),
            delivery.Token
        );
        if (pending.Count == 0)
            isFinished = true;
        else
            Volatile.Write(ref answersLeft, AnswersPerQuery);
        return pending.Count > 0;
    }
}
