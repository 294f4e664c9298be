using System.Reflection;
using Npgsql;

namespace Coordination.Store;

/// <summary>
/// Hands out connections that still work. Npgsql checks none, and a failure after a commit was sent leaves its outcome unknown, so the checks come first:
/// 1. The socket shows whether the server or a proxy has closed the connection.
/// 2. A connection that has been idle for a while must answer a query, because a proxy may have dropped it silently.
/// 3. A read-only session is used only briefly (<see cref="ReadOnlySessions"/>).
/// If a check fails, the whole pool is cleared, because its other connections usually share the fate.
/// </summary>
internal sealed class PostgresPool
{
    private const int MaxAttempts = 4;
    private const int SmallestWithLanes = 16;
    private const int TrustedMilliseconds = 2_000;
    private const int PingSeconds = 3;
    private const int QuickFailureMilliseconds = 1_000;
    private readonly ReadOnlySessions readOnly = new();
    private readonly Lock clearing = new();
    private readonly NpgsqlMultiHostDataSource? hosts;
    private readonly bool isAdopted;
    private readonly bool watches;

    /// <param name="source">The caller disposes it.</param>
    /// <param name="isAdopted">The application uses it too, so its sockets keep their settings.</param>
    public PostgresPool(NpgsqlDataSource source, bool isAdopted = false)
    {
        var settings = new NpgsqlConnectionStringBuilder(source.ConnectionString);
        this.isAdopted = isAdopted;
        watches = !isAdopted && !settings.ShouldSerialize("TCP Keepalive") && settings.TcpKeepAliveTime == 0;
        Source =
            source is NpgsqlMultiHostDataSource list && HostList.LacksTarget(settings)
                ? list.WithTargetSession(TargetSessionAttributes.Primary)
                : source;
        // What WithTargetSession returns does not expose the list that it wraps.
        var wrapped = source.GetType().GetProperty("WrappedSource", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(source);
        hosts = (wrapped ?? source) as NpgsqlMultiHostDataSource;
        Lanes = isAdopted || settings.MaxPoolSize < SmallestWithLanes ? null : new LaneConnections(Source);
    }

    /// <summary>The data source, whose connections are not checked.</summary>
    public NpgsqlDataSource Source { get; }

    /// <summary>Null if the pool is the application's, or too small to spare connections.</summary>
    public LaneConnections? Lanes { get; }

    /// <summary>Checks whether the server ended the session before it committed anything that was sent, so that it can be sent again.</summary>
    /// <param name="error">The failure of the first round trip on a connection.</param>
    /// <param name="isUncommitted">
    /// The round trip commits nothing, or it starts with a query whose result has not arrived: the server sends that result before its farewell.
    /// </param>
    public static bool MayRepeat(PostgresException error, bool isUncommitted) =>
        error.SqlState is PostgresErrorCodes.IdleSessionTimeout || (isUncommitted && error.SqlState is PostgresErrorCodes.AdminShutdown);

    public async ValueTask<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                var socket = PostgresSocket.Of(connection);
                socket?.Watch(watches);
                if (attempt == MaxAttempts || await WorksAsync(connection, socket, cancellationToken).ConfigureAwait(false))
                {
                    return connection;
                }
            }
            catch
            {
                await connection.DisposeAsync().ConfigureAwait(false);
                throw;
            }

            Clear(connection);
        }
    }

    /// <summary>Learns from a failed statement that the sessions are read-only, which a connection pooler may not report.</summary>
    public void Notice(PostgresException error)
    {
        if (error.SqlState is PostgresErrorCodes.ReadOnlySqlTransaction && readOnly.TryRenew())
        {
            Clear(taken: null);
        }
    }

    private async ValueTask<NpgsqlConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var began = Environment.TickCount64;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await Source.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (NpgsqlException error)
                when (hosts is not null
                    && attempt < MaxAttempts
                    && Environment.TickCount64 - began < QuickFailureMilliseconds
                    && Outage.Is(error)
                )
            {
                // For ten seconds Npgsql skips a host that was a standby, or on which one connection broke.
                lock (clearing)
                {
                    hosts.ClearDatabaseStates();
                }
            }
        }
    }

    private async ValueTask<bool> WorksAsync(NpgsqlConnection connection, PostgresSocket? socket, CancellationToken cancellationToken)
    {
        var (now, isTrusted) = (Environment.TickCount64, false);
        if (socket is not null)
        {
            if (socket.IsClosed)
            {
                return false;
            }

            // The application may have opened a connection long before the store first sees it.
            isTrusted = socket.TakenAt is { } taken ? now - taken < TrustedMilliseconds : !isAdopted;
            socket.TakenAt = now;
        }

        try
        {
            var isReadOnly = isTrusted
                ? ReadOnlySessions.IsOne(connection)
                : await PingAsync(connection, cancellationToken).ConfigureAwait(false);
            return !(isReadOnly && readOnly.TryRenew());
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }

    /// <summary>Returns whether the session is read-only.</summary>
    private static async Task<bool> PingAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SHOW transaction_read_only", connection) { CommandTimeout = PingSeconds };
        return await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is "on";
    }

    private void Clear(NpgsqlConnection? taken)
    {
        lock (clearing)
        {
            // Connections that are in use are closed when they return. Closing a broken one marks its host as offline.
            Source.Clear();
            taken?.Dispose();
            Lanes?.Clear();
            hosts?.ClearDatabaseStates();
        }
    }
}
