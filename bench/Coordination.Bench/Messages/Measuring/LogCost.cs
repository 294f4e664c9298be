using Npgsql;

namespace Coordination.Bench.Messages.Measuring;

/// <summary>What a table or index adds to the write-ahead log for each message or saga.</summary>
/// <param name="Relation">Its name.</param>
/// <param name="Kind">The kind of record, for example <c>Heap/UPDATE</c>.</param>
/// <param name="Records">How many.</param>
/// <param name="Bytes">Without images of whole pages, which a checkpoint makes.</param>
internal sealed record LogCost(string Relation, string Kind, double Records, double Bytes)
{
    public static async Task<IReadOnlyList<LogCost>> ReadAsync(
        NpgsqlDataSource database,
        long from,
        long to,
        double count,
        CancellationToken ct
    )
    {
        await using var command = database.CreateCommand(
            """
            select coalesce(c.relname::text, '?'), w.resource_manager || '/' || w.record_type, count(*)::float8, sum(w.record_length - w.block_fpi_length)::float8
            from public.pg_get_wal_block_info('0/0'::pg_lsn + $1, '0/0'::pg_lsn + $2, false) w
            left join pg_class c on pg_relation_filenode(c.oid) = w.relfilenode
            where w.block_id = 0 group by 1, 2 order by 4 desc limit 30
            """
        );
        command.Parameters.AddWithValue((decimal)from);
        command.Parameters.AddWithValue((decimal)to);
        await using var reader = await command.ExecuteReaderAsync(ct);
        var costs = new List<LogCost>();
        while (await reader.ReadAsync(ct))
            costs.Add(new LogCost(reader.GetString(0), reader.GetString(1), reader.GetDouble(2) / count, reader.GetDouble(3) / count));
        return costs;
    }
}
