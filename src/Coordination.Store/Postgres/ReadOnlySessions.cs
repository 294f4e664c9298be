using Npgsql;

namespace Coordination.Store;

/// <summary>
/// Decides when a pool replaces its read-only sessions. Such a session stays on its standby after the server's name has moved to the new primary, and keeps
/// the <c>default_transaction_read_only</c> of its start. Only a new connection shows that the cause has ended. Until then, reads keep working.
/// </summary>
internal sealed class ReadOnlySessions
{
    private const int KeptMilliseconds = 2_000;
    private long renewAt = long.MinValue;
    private int isScheduled;

    /// <summary>Takes no round trip, because the server reports both settings whenever they change.</summary>
    public static bool IsOne(NpgsqlConnection connection) =>
        connection.PostgresParameters.GetValueOrDefault("in_hot_standby") is "on"
        || connection.PostgresParameters.GetValueOrDefault("default_transaction_read_only") is "on";

    /// <summary>Returns true to the one caller that is to clear the pool now.</summary>
    public bool TryRenew()
    {
        var (now, due) = (Environment.TickCount64, Volatile.Read(ref renewAt));
        return now >= due && Interlocked.CompareExchange(ref renewAt, now + KeptMilliseconds, due) == due;
    }

    /// <summary>Clears a pool after a delay, for one whose connections the application takes itself.</summary>
    public void RenewLater(NpgsqlDataSource source)
    {
        if (Interlocked.Exchange(ref isScheduled, 1) == 0)
        {
            _ = Detached.Run(async () =>
            {
                await Task.Delay(KeptMilliseconds).ConfigureAwait(false);
                Volatile.Write(ref isScheduled, 0);
                source.Clear();
            });
        }
    }
}
