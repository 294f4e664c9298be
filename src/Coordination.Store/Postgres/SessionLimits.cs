using Npgsql;

namespace Coordination.Store;

/// <summary>
/// Sets session timeouts, so that a process that disappears (a lost machine or network) does not keep its rows locked for hours. TCP keepalives
/// detect a dead peer within a minute, and the server ends a transaction that stays idle.
/// </summary>
internal static class SessionLimits
{
    // An existing idle timeout, or a keepalive time of at most a minute, is left unchanged. On a Unix socket, the keepalive settings read 0.
    private const string Text = """
        SELECT set_config('idle_in_transaction_session_timeout', '10min', false) WHERE current_setting('idle_in_transaction_session_timeout') = '0';
        SELECT set_config('tcp_keepalives_idle', '30', false), set_config('tcp_keepalives_interval', '10', false), set_config('tcp_keepalives_count', '3', false)
        WHERE current_setting('tcp_keepalives_idle')::int > 60
        """;

    public static async Task SetAsync(NpgsqlConnection connection)
    {
        var command = new NpgsqlCommand(Text, connection);
        await using (command.ConfigureAwait(false))
        {
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
    }
}
