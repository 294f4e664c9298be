using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Finds the calls that workers had admitted before a stop came into force.</summary>
internal sealed class AdmittedCalls(IUnitOfWorkFactory units, StopStore stops)
{
    /// <summary>
    /// Waits for all intent commits that are already in progress; each of them locks its claim. One statement checks the unlocked claims. The locked ones are awaited one
    /// at a time, so that this method holds no lock while it waits for another.
    /// </summary>
    /// <param name="of">The claims to check; null means all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <returns>The claims that were locked.</returns>
    public async Task<IReadOnlyList<Guid>> PassIntentsAsync(IReadOnlyList<Guid>? of, CancellationToken cancellationToken)
    {
        var running = of ?? await IdsAsync($"state = 'open' AND owner IS NOT NULL", cancellationToken);
        var free = await IdsAsync($"id {running:in} {Sql.ForUpdateSkipLocked}", cancellationToken);
        IReadOnlyList<Guid> held = [.. running.Except(free)];
        foreach (var one in held)
        {
            await IdsAsync($"id = {one} {Sql.ForUpdate}", cancellationToken);
        }

        return held;
    }

    // Detached: a caller's synchronization context must not keep a transaction open.
    private Task<IReadOnlyList<Guid>> IdsAsync(Sql condition, CancellationToken cancellationToken) =>
        Detached.Invoke(async () =>
        {
            await using var work = units.Create();
            var ids = await work.QueryAsync(
                $"SELECT id FROM coordination.step_claim WHERE {condition}",
                row => row.Id("id"),
                cancellationToken
            );
            await work.CommitAsync(cancellationToken);
            return ids;
        });

    /// <summary>Returns the admitted, unfinished calls in a scope, for claims that have an owner, even one that has crashed.</summary>
    public async Task<IReadOnlyList<CallUnderWay>> CallsAsync(string scope, CancellationToken cancellationToken)
    {
        var (intent, outcome) = (JournalKind.InSql.IntentKind, JournalKind.InSql.OutcomeKind);
        var owners = StopScopes.IsOwner(scope) ? await stops.OwnersAsync(cancellationToken) : null;
        var calls = await units.QueryAsync(
            $"""
            SELECT c.tenant, c.agent_type, c.envelope, j.run_id, j.step_id, j.tool, j.effect_key, j.at, j.worker,
              CASE WHEN {JournalKind.InSql.HasModelTool} THEN j.args END AS args
            FROM coordination.step_claim AS c
            JOIN coordination.effect_journal AS j ON j.run_id = c.run_id AND j.step_id = c.step_id AND j.kind = {intent}
            WHERE c.state = 'open' AND c.owner IS NOT NULL AND NOT EXISTS (SELECT 1 FROM coordination.effect_journal AS o
              WHERE o.run_id = j.run_id AND o.effect_key = j.effect_key AND o.kind = {outcome} AND o.seq > j.seq)
            ORDER BY j.at
            """,
            row =>
                (
                    Scopes: Scopes(
                        row.Text("tenant"),
                        row.Text("agent_type"),
                        owners?.GetValueOrDefault(row.Text("agent_type")),
                        row.Text("envelope"),
                        row.Id("run_id")
                    ) + StopScopes.OfCall(row.TextOrNull("tool") ?? "", row.BytesOrNull("args")),
                    Call: new CallUnderWay(
                        row.Id("run_id"),
                        row.Text("step_id"),
                        row.TextOrNull("tool") ?? "",
                        row.TextOrNull("effect_key") ?? "",
                        row.Time("at"),
                        row.Text("worker")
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
