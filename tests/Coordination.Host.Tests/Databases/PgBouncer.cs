using System.Diagnostics;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Host.Tests.Databases;

/// <summary>A private PgBouncer in transaction mode, in front of one database.</summary>
internal sealed class PgBouncer : IAsyncDisposable
{
    private const string DebianProgram = "/usr/sbin/pgbouncer";
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-pgbouncer-");
    private readonly Process process;

    private PgBouncer(NpgsqlConnectionStringBuilder target, string settings)
    {
        var (file, port) = (Path.Combine(folder.FullName, "pgbouncer.ini"), FreePort.Next());
        var password = target.Password is null ? "" : $"password={target.Password}";
        // PgBouncer refuses to run as root.
        var user = Environment.IsPrivilegedProcess ? "user = nobody" : "";
        File.WriteAllText(
            file,
            $"""
            [databases]
            pooled = host={target.Host} port={target.Port} dbname={target.Database} user={target.Username} {password}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = 3
            {user}
            {settings}

            """
        );
        ConnectionString = $"Host=127.0.0.1;Port={port};Database=pooled;Username={target.Username};Max Auto Prepare=0";
        process = Process.Start(File.Exists(DebianProgram) ? DebianProgram : "pgbouncer", ["--quiet", file]);
    }

    public string ConnectionString { get; }

    public static async Task<PgBouncer> StartAsync(string database, string settings, CancellationToken cancellationToken)
    {
        var pooler = new PgBouncer(new NpgsqlConnectionStringBuilder(database), settings);
        try
        {
            await Eventually.Until(
                async () => await pooler.ShowAsync("port") is not null,
                TimeSpan.FromSeconds(30),
                "PgBouncer",
                cancellationToken
            );
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a setting as a new client sees it. PgBouncer gives that client the server connection that was used last.</summary>
    public async Task<string?> ShowAsync(string setting)
    {
        await using var connection = new NpgsqlConnection($"{ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand($"SHOW {setting}", connection);
        return (string?)await command.ExecuteScalarAsync();
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        folder.Delete(recursive: true);
    }
}
