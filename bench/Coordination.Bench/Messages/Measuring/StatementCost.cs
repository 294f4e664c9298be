using Npgsql;

namespace Coordination.Bench.Messages.Measuring;

/// <summary>What one statement costs for each message or saga.</summary>
/// <param name="Text">With its parameters' places.</param>
/// <param name="Calls">How often it runs.</param>
/// <param name="Ms">Milliseconds of planning and running it.</param>
/// <param name="PlanMs">Those of planning: next to nothing where the database plans it once.</param>
internal sealed record StatementCost(string Text, double Calls, double Ms, double PlanMs = 0)
{
    public static async Task ResetAsync(NpgsqlDataSource database, CancellationToken ct)
    {
        await using var command = database.CreateCommand(
            "create extension if not exists pg_stat_statements with schema public; create extension if not exists pg_walinspect with schema public; select public.pg_stat_statements_reset()"
        );
        await command.ExecuteNonQueryAsync(ct);
    }

    public static async Task<IReadOnlyList<StatementCost>> ReadAsync(NpgsqlDataSource database, double count, CancellationToken ct)
    {
        await using var command = database.CreateCommand(
            """
            select regexp_replace(query, '\s+', ' ', 'g'), sum(calls)::float8, sum(total_exec_time + total_plan_time), sum(total_plan_time)
            from public.pg_stat_statements where dbid = (select oid from pg_database where datname = current_database())
            group by 1 order by 3 desc limit 40
            """
        );
        await using var reader = await command.ExecuteReaderAsync(ct);
        var costs = new List<StatementCost>();
        while (await reader.ReadAsync(ct))
            costs.Add(
                new StatementCost(
                    reader.GetString(0),
                    reader.GetDouble(1) / count,
                    reader.GetDouble(2) / count,
                    reader.GetDouble(3) / count
                )
            );
        return costs;
    }
}
