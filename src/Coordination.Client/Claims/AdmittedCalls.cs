using System.Data.Common;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Finds the calls that workers had admitted before a stop came into force.</summary>
internal sealed class AdmittedCalls(IUnitOfWorkFactory units, StopStore stops)
{
    private readonly SqlDialect sql = units.Dialect;

    /// <summary>
    /// Waits for all intent commits that are already in progress; each of them locks its claim. One statement checks the unlocked claims. The locked ones are awaited one
    /// at a time, so that this method holds no lock while it waits for another.
    /// </summary>
    /// <param name="of">The claims to check; null means all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <returns>The claims that were locked.</returns>
    public async Task<IReadOnlyList<Guid>> PassIntentsAsync(IReadOnlyList<Guid>? of, CancellationToken cancellationToken)
    {
        var claims = sql.Table("step_claim");
        var running = of ?? await IdsAsync($"SELECT id FROM {claims} WHERE state = 'open' AND owner IS NOT NULL", [], cancellationToken);
        var free = await IdsAsync(
            $"SELECT id FROM {claims} WHERE {sql.AnyOf("id", "@ids")} {sql.ForUpdateSkipLocked}",
            [("ids", running.ToArray(), ColumnKind.Uuid)],
            cancellationToken
        );
        IReadOnlyList<Guid> held = [.. running.Except(free)];
        foreach (var one in held)
        {
            await IdsAsync($"SELECT id FROM {claims} WHERE id = @id {sql.ForUpdate}", [("id", one, ColumnKind.Uuid)], cancellationToken);
        }

        return held;
    }

    // Detached: a caller's synchronization context must not keep a transaction open.
    private Task<IReadOnlyList<Guid>> IdsAsync(string text, StatementParameter[] parameters, CancellationToken cancellationToken) =>
        Detached.Invoke(async () =>
        {
            await using var work = units.Create();
            var ids = await work.QueryAsync(new Statement(text, parameters), row => sql.ReadGuid(row, 0), cancellationToken);
            await work.CommitAsync(cancellationToken);
            return ids;
        });

    /// <summary>Returns the admitted, unfinished calls in a scope, for claims that have an owner, even one that has crashed.</summary>
    public async Task<IReadOnlyList<CallUnderWay>> CallsAsync(string scope, CancellationToken cancellationToken)
    {
        var (claims, journal) = (sql.Table("step_claim"), sql.Table("effect_journal"));
        var owners = StopScopes.IsOwner(scope) ? await stops.OwnersAsync(cancellationToken) : null;
        var calls = await units.QueryAsync(
            new Statement(
                $"""
                SELECT c.tenant, c.agent_type, c.envelope, j.run_id, j.step_id, j.tool, j.effect_key, j.at, j.worker,
                  CASE WHEN j.tool LIKE 'model@%' THEN j.args END
                FROM {claims} AS c JOIN {journal} AS j ON j.run_id = c.run_id AND j.step_id = c.step_id AND j.kind = '{JournalKind.Intent}'
                WHERE c.state = 'open' AND c.owner IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {journal} AS o
                  WHERE o.run_id = j.run_id AND o.effect_key = j.effect_key AND o.kind = '{JournalKind.Outcome}' AND o.seq > j.seq)
                ORDER BY j.at
                """
            ),
            row =>
                (
                    Scopes: Scopes(
                        row.GetString(0),
                        row.GetString(1),
                        owners?.GetValueOrDefault(row.GetString(1)),
                        row.GetString(2),
                        sql.ReadGuid(row, 3)
                    ) + StopScopes.OfCall(Text(row, 5), row.IsDBNull(9) ? null : row.GetFieldValue<byte[]>(9)),
                    Call: new CallUnderWay(
                        sql.ReadGuid(row, 3),
                        row.GetString(4),
                        Text(row, 5),
                        Text(row, 6),
                        sql.ReadTime(row, 7),
                        row.GetString(8)
                    )
                ),
            cancellationToken
        );
        var (covered, models) = (new List<CallUnderWay>(), new AnsweringModels(units, TimeProvider.System));
        foreach (var (scopes, call) in calls)
        {
            if (
                scopes.Contains(StopScopes.Line(scope), StringComparison.Ordinal)
                || await models.CoversAsync(scope, scopes, cancellationToken)
            )
            {
                covered.Add(call);
            }
        }

        return covered;

        static string Text(DbDataReader row, int column) => row.IsDBNull(column) ? "" : row.GetString(column);
    }

    private static string Scopes(string tenant, string agentType, string? owner, string envelope, Guid runId)
    {
        var cause = CauseOf(envelope);
        // A vote's claim has the ballot's id: it belongs to the run that waits for the ballot.
        return StopScopes.Of(tenant, [agentType], cause?.RunId ?? runId, cause?.TransactionId ?? default)
            + (owner is null ? "" : StopScopes.Lines([StopScopes.Owner(owner)]));
    }

    /// <summary>A team can store any text in its claims, and must not keep an operator from stopping work.</summary>
    private static Envelope? CauseOf(string envelope)
    {
        try
        {
            return System.Text.Json.JsonSerializer.Deserialize<Envelope>(envelope, AgentJson.Options);
        }
        catch (System.Text.Json.JsonException)
        {
            return null;
        }
    }
}
