using Coordination.Host.CommandLine;
using Coordination.Host.Settings;
using Npgsql;

namespace Coordination.Host.Startup;

/// <summary>
/// The monitor maintains its run list on a session with startup options and an advisory lock. A pooler that rejects the options, or shares
/// sessions between its clients, cannot serve it.
/// </summary>
internal static class PoolerCheck
{
    private const int Probes = 5;

    /// <exception cref="CommandFailure">The connection goes through a pooler.</exception>
    public static async Task ThrowIfPooledAsync(HostSettings settings, CancellationToken cancellationToken)
    {
        if (await GivesSessionsAsync(settings.Database!, cancellationToken))
            return;
        throw new CommandFailure(
            ExitCode.Usage,
            $"{settings.DatabaseName} is a connection pooler, such as PgBouncer: it rejects startup options or shares sessions. "
                + $"The monitor needs a session of its own. Give the process that serves it a direct connection in {SettingNames.Database} (--database). "
                + "A host without the monitor can use the pooler."
        );
    }

    private static async Task<bool> GivesSessionsAsync(NpgsqlConnectionStringBuilder database, CancellationToken cancellationToken)
    {
        var address = new NpgsqlConnectionStringBuilder(database.ConnectionString)
        {
            Pooling = false,
            Enlist = false,
            Options = $"{database.Options} -c lock_timeout=2s".Trim(),
        };
        try
        {
            await using var first = new NpgsqlConnection(address.ConnectionString);
            await using var second = new NpgsqlConnection(address.ConnectionString);
            await first.OpenAsync(cancellationToken);
            await second.OpenAsync(cancellationToken);
            for (var probe = 0; probe < Probes; probe++)
            {
                // Two open connections get the same server process only from a pooler in transaction mode.
                if (Equals(await ProcessAsync(first, cancellationToken), await ProcessAsync(second, cancellationToken)))
                    return false;
            }
            return true;
        }
        catch (PostgresException refused) when (refused.SqlState is PostgresErrorCodes.ProtocolViolation)
        {
            return false;
        }
    }

    private static async Task<object?> ProcessAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT pg_postmaster_start_time() || ' ' || pg_backend_pid()", connection);
        return await command.ExecuteScalarAsync(cancellationToken);
    }
}
