using Npgsql;

namespace Coordination.Bench.Growth;

/// <summary>What a small run among many costs, and its write-ahead log by table.</summary>
internal static class FixedCost
{
    public const string Name = "fixed";
    private const int InFlight = 64;

    /// <summary>Maps each file to its table. A TOAST table and its index count as rows, and a partition counts as its parent.</summary>
    private const string FilesQuery = """
        select pg_relation_filenode(f.oid)::int8, t.relname::text, f.relkind = 'i' and o.oid is null
        from pg_class f left join pg_index i on i.indexrelid = f.oid
        left join pg_class o on o.reltoastrelid = coalesce(i.indrelid, f.oid)
        join pg_class t on t.oid = coalesce(pg_partition_root(coalesce(o.oid, i.indrelid, f.oid)), o.oid, i.indrelid, f.oid)
        where t.relnamespace = 'coordination'::regnamespace and pg_relation_filenode(f.oid) is not null
        """;

    public static async Task<string> MeasureAsync(MeasuredRuns runs, CostMeter meter, string database, bool quick)
    {
        var each = quick ? 3 : 20;
        var plans = new[] { () => MeasuredRuns.Chain(5, Texts.Length), () => MeasuredRuns.OneStep(EffectUser.Type, 5) };
        var files = await FilesAsync(database);
        List<ILookup<string, (bool IsIndex, double Bytes)>> shapes = [];
        var costs = new MarkdownTable($"per run, {InFlight} in flight", "statements>", "allocated MB>", "CPU ms>");
        var statements = new MarkdownTable("statements per run of five steps>", "statement");
        foreach (var plan in plans)
        {
            await runs.RepeatAsync(plan, InFlight, each);
            var cost = await meter.MeasureAsync(() => runs.RepeatAsync(plan, InFlight, each));
            double count = InFlight * each;
            costs.Add(
                plan == plans[0] ? "five steps" : "five effects",
                $"{cost.Statements / count:0.0}",
                $"{cost.AllocatedBytes / 1e6 / count:0.00}",
                $"{cost.CpuSeconds * 1e3 / count:0.0}"
            );
            foreach (var (text, calls) in plan == plans[0] ? await meter.CallsAsync() : [])
            {
                if (calls / count >= 0.05)
                    statements.Add($"{calls / count:0.00}", text);
            }

            var log = await meter.LogByFileAsync(() => runs.RepeatAsync(plan, InFlight, each));
            shapes.Add(
                log.Select(file =>
                        (Of: files.GetValueOrDefault(file.Key, (Table: "commits and others", IsIndex: false)), Bytes: file.Value)
                    )
                    .ToLookup(file => file.Of.Table, file => (file.Of.IsIndex, (double)file.Bytes / (InFlight * each)))
            );
        }

        var table = new MarkdownTable(
            $"log bytes per run, {InFlight} in flight",
            "five steps>",
            "in indexes>",
            "five effects>",
            "in indexes>"
        );
        var tables = shapes.SelectMany(shape => shape).Where(of => of.Sum(file => file.Bytes) >= 10).Select(of => of.Key).Distinct();
        foreach (var name in tables.OrderByDescending(name => shapes[0][name].Sum(file => file.Bytes)))
            table.Add([name, .. shapes.SelectMany(shape => Cells(shape[name]))]);
        table.Add(["all", .. shapes.SelectMany(shape => Cells(shape.SelectMany(of => of)))]);
        return $"{costs}\n{statements}\n{table}";
    }

    private static string[] Cells(IEnumerable<(bool IsIndex, double Bytes)> files) =>
        [$"{files.Sum(file => file.Bytes):N0}", $"{files.Sum(file => file.IsIndex ? file.Bytes : 0):N0}"];

    private static async Task<Dictionary<long, (string Table, bool IsIndex)>> FilesAsync(string database)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(FilesQuery);
        await using var reader = await command.ExecuteReaderAsync();
        Dictionary<long, (string, bool)> files = [];
        while (await reader.ReadAsync())
            files[reader.GetInt64(0)] = (reader.GetString(1), reader.GetBoolean(2));
        return files;
    }
}
