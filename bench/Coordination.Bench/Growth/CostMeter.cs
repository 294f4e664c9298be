using Npgsql;

namespace Coordination.Bench.Growth;

/// <summary>What some work has cost.</summary>
/// <param name="LogBytes">Write-ahead log, without full-page images.</param>
/// <param name="Statements">Statements, including the background polls during the work.</param>
/// <param name="AllocatedBytes">Managed memory of host, worker and client together.</param>
/// <param name="CpuSeconds">Their processor time.</param>
internal sealed record Cost(long LogBytes, long Statements, long AllocatedBytes, double CpuSeconds);

/// <summary>Measures this process and a whole PostgreSQL server. It connects to a database of its own, whose statements it does not count.</summary>
internal sealed class CostMeter(NpgsqlDataSource server) : IAsyncDisposable
{
    /// <summary>Delivered outbox rows are deleted shortly after a run's end.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(200);

    public static async Task<CostMeter> OpenAsync(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString) { Pooling = true, CommandTimeout = 300 };
        var meter = new CostMeter(NpgsqlDataSource.Create(settings.ConnectionString));
        await meter.QueryAsync("create extension pg_stat_statements; create extension pg_walinspect");
        // A checkpoint must not remove the log before it is read.
        await meter.QueryAsync("alter system set wal_keep_size = '2GB'");
        // Otherwise the vacuum after one measurement would add its log to the next.
        await meter.QueryAsync("alter system set autovacuum = off");
        await meter.QueryAsync("select pg_reload_conf()");
        return meter;
    }

    public async Task<Cost> MeasureAsync(Func<Task> work)
    {
        var from = await FlushAsync();
        await QueryAsync("select pg_stat_statements_reset()::text");
        var (allocated, cpu) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
        await work();
        await Task.Delay(Settle);
        (allocated, cpu) = (GC.GetTotalAllocatedBytes(precise: true) - allocated, Environment.CpuUsage.TotalTime - cpu);
        var statements = (await CallsAsync()).Sum(statement => statement.Calls);
        var to = await FlushAsync();
        var log = (long)(await QueryAsync($"select sum(record_size)::int8 from pg_get_wal_stats('{from}', '{to}')"))!;
        return new Cost(log, statements, allocated, cpu.TotalSeconds);
    }

    /// <summary>Lists the beginning of each statement since the last measurement began, the most frequent first.</summary>
    public async Task<List<(string Text, long Calls)>> CallsAsync()
    {
        await using var command = server.CreateCommand(
            """
            select left(regexp_replace(trim(query), '\s+', ' ', 'g'), 60), sum(calls)::int8 from pg_stat_statements
            join pg_database d on d.oid = dbid where datname <> current_database() group by 1 order by 2 desc
            """
        );
        await using var reader = await command.ExecuteReaderAsync();
        List<(string, long)> calls = [];
        while (await reader.ReadAsync())
            calls.Add((reader.GetString(0), reader.GetInt64(1)));
        return calls;
    }

    /// <summary>Returns the log bytes of some work by the file that they change, without full-page images. Commits have the file 0.</summary>
    public async Task<Dictionary<long, long>> LogByFileAsync(Func<Task> work)
    {
        await Task.Delay(Settle);
        var from = await FlushAsync();
        await work();
        await Task.Delay(Settle);
        var to = await FlushAsync();
        await using var command = server.CreateCommand(
            $"""
            select coalesce(substring(block_ref from 'rel \d+/\d+/(\d+)')::int8, 0), sum(record_length - fpi_length)::int8
            from pg_get_wal_records_info('{from}', '{to}') group by 1
            """
        );
        await using var reader = await command.ExecuteReaderAsync();
        Dictionary<long, long> bytes = [];
        while (await reader.ReadAsync())
            bytes[reader.GetInt64(0)] = reader.GetInt64(1);
        return bytes;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    /// <summary>Flushes the log with a commit, because pg_walinspect reads only what is flushed, and returns its position.</summary>
    private async Task<string> FlushAsync()
    {
        await QueryAsync("select pg_logical_emit_message(true, 'growth', '')::text");
        return (string)(await QueryAsync("select pg_current_wal_flush_lsn()::text"))!;
    }

    private async Task<object?> QueryAsync(string sql)
    {
        await using var command = server.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
