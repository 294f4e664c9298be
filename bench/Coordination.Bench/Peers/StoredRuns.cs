using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>Copies of finished runs, with all that belongs to them, as they lie in the tables after months.</summary>
internal static class StoredRuns
{
    private const int Slice = 20_000;

    /// <summary>Fills a database in which some runs have finished.</summary>
    public static async Task FillAsync(string database, long runs, Action<string> tell, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await ExecuteAsync(source, "DROP TABLE IF EXISTS public.finished", ct);
        await ExecuteAsync(
            source,
            "CREATE TABLE public.finished AS SELECT run_id FROM coordination.run WHERE ended_at IS NOT NULL ORDER BY run_id LIMIT 100",
            ct
        );
        string[] tables = ["run", "run_history", "step_claim"];
        var copies = new List<string>();
        foreach (var table in tables)
            copies.Add(await CopyAsync(source, table, ct));
        for (var from = 0L; from < runs / 100; from += Slice / 100)
        {
            foreach (var copy in copies)
                await ExecuteAsync(source, string.Format(null, copy, from, Math.Min(from + (Slice / 100), runs / 100) - 1), ct);
            if (from % 1_000 == 0)
                tell($"{from * 100:N0} of {runs:N0} finished runs are stored");
        }
        await ExecuteAsync(source, "VACUUM (ANALYZE)", ct);
    }

    /// <summary>The statement that copies a table's rows of the finished runs for the numbers {0} to {1}, each time under new ids.</summary>
    private static async Task<string> CopyAsync(NpgsqlDataSource source, string table, CancellationToken ct)
    {
        var columns = new List<string>();
        await using (
            var command = source.CreateCommand(
                "SELECT column_name FROM information_schema.columns WHERE table_schema = 'coordination' AND table_name = $1 AND is_generated = 'NEVER' ORDER BY ordinal_position"
            )
        )
        {
            command.Parameters.AddWithValue(table);
            await using var reader = await command.ExecuteReaderAsync(ct);
            while (await reader.ReadAsync(ct))
                columns.Add(reader.GetString(0));
        }
        var values = columns.Select(column => column is "run_id" or "id" ? $"md5(t.{column}::text || i)::uuid" : $"t.{column}");
        return $"INSERT INTO coordination.{table} ({string.Join(", ", columns)}) SELECT {string.Join(", ", values)} "
            + $"FROM generate_series({{0}}, {{1}}) AS i CROSS JOIN public.finished f JOIN coordination.{table} t ON t.run_id = f.run_id";
    }

    private static async Task ExecuteAsync(NpgsqlDataSource source, string sql, CancellationToken ct)
    {
        await using var command = source.CreateCommand(sql);
        command.CommandTimeout = 0;
        await command.ExecuteNonQueryAsync(ct);
    }
}
