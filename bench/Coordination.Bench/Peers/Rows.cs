using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>What each step of every contender does: one row, through connections of its own.</summary>
internal sealed class Rows(string database) : IAsyncDisposable
{
    public const int Steps = 5;

    private readonly NpgsqlDataSource source = NpgsqlDataSource.Create(database);

    // No key on purpose: a second row of one step must be seen at the end, not refused.
    public Task CreateAsync(CancellationToken ct) =>
        ExecuteAsync("create table public.row (key uuid not null, step int not null, text text not null)", ct);

    public async Task InsertAsync(Guid run, string step, string text, CancellationToken ct)
    {
        await using var command = source.CreateCommand("insert into public.row (key, step, text) values ($1, $2, $3)");
        command.Parameters.AddWithValue(run);
        command.Parameters.AddWithValue(step[1] - '0');
        command.Parameters.AddWithValue(text);
        await command.ExecuteNonQueryAsync(ct);
    }

    /// <summary>Makes each later row note when it was inserted.</summary>
    public Task AddTimesAsync(CancellationToken ct) =>
        ExecuteAsync("alter table public.row add at timestamptz not null default clock_timestamp()", ct);

    /// <summary>The milliseconds from each row of a run to the next, for the rows of this period, in ascending order.</summary>
    public async Task<double[]> IntervalsAsync(DateTimeOffset from, DateTimeOffset to, CancellationToken ct)
    {
        await using var command = source.CreateCommand(
            """
            select coalesce(array_agg(ms order by ms), '{}') from (
              select at, (extract(epoch from at - lag(at) over (partition by key order by step)) * 1000)::float8 as ms from public.row) r
            where ms is not null and at between $1 and $2
            """
        );
        command.Parameters.AddWithValue(from);
        command.Parameters.AddWithValue(to);
        return (double[])(await command.ExecuteScalarAsync(ct))!;
    }

    /// <summary>Rows there are, and how many different ones.</summary>
    public async Task<(long All, long Different)> CountAsync(CancellationToken ct)
    {
        await using var command = source.CreateCommand("select count(*), count(distinct (key, step)) from public.row");
        await using var reader = await command.ExecuteReaderAsync(ct);
        await reader.ReadAsync(ct);
        return (reader.GetInt64(0), reader.GetInt64(1));
    }

    /// <summary>Transactions that wrote something, and bytes of the log, so far.</summary>
    public async Task<(long Commits, long LogBytes)> CountersAsync(CancellationToken ct)
    {
        await using var command = source.CreateCommand(
            "select pg_snapshot_xmax(pg_current_snapshot())::text::int8, (pg_current_wal_insert_lsn() - '0/0')::int8"
        );
        await using var reader = await command.ExecuteReaderAsync(ct);
        await reader.ReadAsync(ct);
        return (reader.GetInt64(0), reader.GetInt64(1));
    }

    /// <summary>The share of a stretch of the log that is images of whole pages; NaN where a checkpoint has removed the stretch.</summary>
    public async Task<double> ShareOfImagesAsync(long from, long to, CancellationToken ct)
    {
        await ExecuteAsync("create extension if not exists pg_walinspect with schema public", ct);
        await using var command = source.CreateCommand(
            "select coalesce(sum(fpi_size), 0)::float8 from public.pg_get_wal_stats('0/0'::pg_lsn + $1, '0/0'::pg_lsn + $2)"
        );
        command.Parameters.AddWithValue((decimal)from);
        command.Parameters.AddWithValue((decimal)to);
        try
        {
            return (double)(await command.ExecuteScalarAsync(ct))! / (to - from);
        }
        catch (PostgresException removed) when (removed.SqlState == PostgresErrorCodes.UndefinedFile)
        {
            return double.NaN;
        }
    }

    public ValueTask DisposeAsync() => source.DisposeAsync();

    private async Task ExecuteAsync(string sql, CancellationToken ct)
    {
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(ct);
    }
}
