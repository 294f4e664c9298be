using System.Data.Common;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Appends model calls with the columns and values that both releases write, and reads sums. Its records have no valid hash.</summary>
internal sealed class ReleasedJournal(StoredDatabase database, DbConnection connection)
{
    private readonly string journal = database.Table("effect_journal");

    public async Task<long> CountModelCallsAsync() =>
        (
            await connection.QueryAsync(
                $"SELECT count(*) FROM {journal} WHERE kind = 'outcome' AND tool = 'model@1'",
                row => row.GetInt64(0)
            )
        )[0];

    /// <summary>Adds an intent and its outcome to the attempt that wrote the run's last record. A released worker charges no budget first.</summary>
    public async Task AddModelCallAsync(Guid run, long microUsd, long tokens)
    {
        var key = Guid.NewGuid().ToString("N");
        await AppendAsync("intent", "NULL, NULL, NULL, NULL, NULL");
        await AppendAsync("outcome", $"'succeeded', 'priced-1', {tokens - 10}, 10, {microUsd}");

        Task AppendAsync(string kind, string outcome) =>
            connection.ExecuteAsync(
                $"""
                INSERT INTO {journal} (run_id, seq, kind, step_id, compensating, attempt, epoch, worker, at, definition, tool, class, effect_key, hash,
                  status, model, input_tokens, output_tokens, cost_micro_usd)
                SELECT run_id, seq + 1, '{kind}', step_id, compensating, attempt, epoch, worker, (SELECT max(created_at) FROM {database.Table(
                    "step_claim"
                )}),
                  definition, 'model@1', 'pure', '{key}', hash, {outcome}
                FROM {journal} WHERE lower(CAST(run_id AS text)) = '{run}' ORDER BY seq DESC LIMIT 1
                """
            );
    }

    /// <summary>Adds up the rows of a view, which a condition may follow.</summary>
    public async Task<Spend> SumAsync(string rows)
    {
        var sums = "cost_micro_usd tokens calls unknown_calls estimated_calls"
            .Split(' ')
            .Select(column => $"CAST(coalesce(sum({column}), 0) AS bigint)");
        var found = await connection.QueryAsync(
            $"SELECT {string.Join(", ", sums)} FROM {database.Table(rows)}",
            row => new Spend(row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4))
        );
        return found[0];
    }
}
