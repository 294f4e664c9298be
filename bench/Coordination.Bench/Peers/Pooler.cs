using System.Diagnostics;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>A PgBouncer in transaction mode before one database.</summary>
internal sealed class Pooler : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(10);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-pooler-");
    private readonly CancellationTokenSource ended = new();
    private Process? process;
    private Task watching = Task.CompletedTask;

    private Pooler(string connectionString) => ConnectionString = connectionString;

    /// <summary>The program; null where it is not installed. Debian keeps it outside of most people's path.</summary>
    public static string? Program { get; } =
        $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin"
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(place => Path.GetFullPath(Path.Combine(place, "pgbouncer")))
            .FirstOrDefault(File.Exists);

    /// <summary>The same database and role, as the manual says to reach them through a pooler.</summary>
    public string ConnectionString { get; }

    /// <summary>Its process is gone.</summary>
    public CancellationToken Ended => ended.Token;

    public static async Task<Pooler> StartAsync(string database, CancellationToken ct)
    {
        var (behind, port) = (new NpgsqlConnectionStringBuilder(database), FreePort.Next());
        var pooler = new Pooler(new NpgsqlConnectionStringBuilder(database) { Port = port }.ConnectionString + ";Max Auto Prepare=0");
        try
        {
            var (settings, users) = (Path.Combine(pooler.folder.FullName, "pgbouncer.ini"), Path.Combine(pooler.folder.FullName, "users"));
            await File.WriteAllTextAsync(users, $"\"{behind.Username}\" \"{behind.Password}\"\n", ct);
            // It refuses to run as root, and has read both files before it becomes somebody else.
            await File.WriteAllTextAsync(
                settings,
                $"""
                [databases]
                {behind.Database} = host={behind.Host} port={behind.Port}
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = {port}
                unix_socket_dir =
                auth_type = scram-sha-256
                auth_file = {users}
                pool_mode = transaction
                {(Environment.IsPrivilegedProcess ? "user = nobody" : "")}

                """,
                ct
            );
            pooler.process = Process.Start(Program!, ["--quiet", settings]);
            pooler.watching = pooler.WatchAsync();
            await Eventually.Until(() => pooler.AnswersAsync(ct), StartLimit, "PgBouncer to answer", ct);
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    private async Task WatchAsync()
    {
        await process!.WaitForExitAsync();
        await ended.CancelAsync();
    }

    private async Task<bool> AnswersAsync(CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var command = source.CreateCommand("select true");
        return await command.ExecuteScalarAsync(ct) is true;
    }

    public async ValueTask DisposeAsync()
    {
        if (process is not null)
        {
            process.Kill();
            await watching;
            process.Dispose();
        }
        ended.Dispose();
        folder.Delete(recursive: true);
    }
}
