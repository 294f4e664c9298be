using System.Data.Common;
using Coordination.Bench.Messages.Measuring;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Coordination.Bench.Workloads;

/// <summary>A running program in one language, with its engine and its database.</summary>
internal sealed partial class Contestant(string language, Engine engine) : IAsyncDisposable
{
    private readonly Processes processes = new();

    /// <summary>The processes of the servers that it uses.</summary>
    private readonly List<int?> serverIds = [];

    private ICaller? caller;
    private string? sqliteFile;
    private string? postgresDatabase;

    public Engine Engine => engine;

    public ICaller Caller => caller ?? throw new InvalidOperationException("The contestant has not started.");

    public double CpuSeconds() =>
        processes.CpuSeconds()
        + serverIds.Sum(id =>
            ProcessTree.CpuSeconds(id)
            ?? throw new InvalidOperationException("A server's CPU time cannot be read from here. Set COORDINATION_TEST_SERVERS=native.")
        );

    /// <summary>The connections of the program behind the gateway, as the kernel counts them. Null without a gateway.</summary>
    public async Task<Sockets?> ReadWireAsync(CancellationToken ct)
    {
        if (caller is not ApiCaller)
            return null;
        foreach (var process in processes.Descendants)
        {
            if (await Sockets.ReadAsync(process, port: null, ct) is { } sockets)
                return sockets;
        }
        throw new InvalidOperationException("ss shows no connection between the program and the gateway. Install iproute2.");
    }

    /// <summary>The size of its database, without the write-ahead log. Null without one.</summary>
    public async Task<long?> StoredBytesAsync(CancellationToken ct)
    {
        if (sqliteFile is not null)
        {
            await using var file = new SqliteConnection($"Data Source={sqliteFile};Mode=ReadOnly;Pooling=False");
            const string UsedBytes = """
                SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size
                """;
            await using var command = new SqliteCommand(UsedBytes, file);
            return await NumberAsync(command, ct);
        }
        if (postgresDatabase is not null)
        {
            await using var database = new NpgsqlConnection(postgresDatabase);
            await using var command = new NpgsqlCommand("SELECT pg_database_size(current_database())", database);
            return await NumberAsync(command, ct);
        }
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        caller?.Dispose();
        await processes.DisposeAsync();
    }

    private static async Task<long> NumberAsync(DbCommand command, CancellationToken ct)
    {
        await command.Connection!.OpenAsync(ct);
        return (long)(await command.ExecuteScalarAsync(ct))!;
    }
}
