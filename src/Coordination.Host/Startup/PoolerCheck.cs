using Coordination.Host.CommandLine;
using Coordination.Host.Settings;
using Npgsql;

namespace Coordination.Host.Startup;

/// <summary>
/// The monitor maintains its run list on a session with startup options and an advisory lock. PostgreSQL applies such options; a pooler
/// rejects or drops them.
/// </summary>
internal static class PoolerCheck
{
    private const string Marker = "1987ms";

    /// <exception cref="CommandFailure">The connection goes through a pooler.</exception>
    public static async Task ThrowIfPooledAsync(HostSettings settings, CancellationToken cancellationToken)
    {
        if (await KeepsOptionsAsync(settings.Database!, cancellationToken))
            return;
        throw new CommandFailure(
            ExitCode.Usage,
            $"{settings.DatabaseName} is a connection pooler, such as PgBouncer: it does not pass startup options on to PostgreSQL. "
                + $"The monitor needs a session of its own. Give the process that serves it a direct connection in {SettingNames.Database} (--database). "
                + "A host without the monitor can use the pooler."
        );
    }

    private static async Task<bool> KeepsOptionsAsync(NpgsqlConnectionStringBuilder database, CancellationToken cancellationToken)
    {
        var address = new NpgsqlConnectionStringBuilder(database.ConnectionString)
        {
            Pooling = false,
            Enlist = false,
            Options = $"{database.Options} -c lock_timeout={Marker}".Trim(),
        };
        try
        {
            await using var connection = new NpgsqlConnection(address.ConnectionString);
            await connection.OpenAsync(cancellationToken);
            await using var command = new NpgsqlCommand("SHOW lock_timeout", connection);
            return await command.ExecuteScalarAsync(cancellationToken) is Marker;
        }
        catch (PostgresException refused) when (refused.SqlState is PostgresErrorCodes.ProtocolViolation)
        {
            return false;
        }
    }
}
