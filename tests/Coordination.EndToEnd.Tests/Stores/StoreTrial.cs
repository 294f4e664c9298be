using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Stores;

/// <summary>Draws operations on one run, and describes their results without times. No host runs, so only these operations change the database.</summary>
internal sealed class StoreTrial(IUnitOfWorkFactory units, EnvelopeFactory envelopes, int seed)
{
    private const string Tenant = "default";

    private readonly Random dice = new(seed);
    private readonly Guid runId = new(seed, 0, 0, new byte[8]);
    private readonly string name = $"agent-{seed}";
    private readonly Dictionary<string, long> versions = new(StringComparer.Ordinal);
    private StepClaim? claim;
    private long epoch = 1;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async Task<string> BudgetOperationAsync()
    {
        var (current, store) = (claim ?? await StartAsync(), BudgetStore.Of(units));
        switch (dice.Next(10))
        {
            case < 2:
                var budget = DrawBudget();
                await units.ExecuteAsync(new BudgetTable(units.Dialect).Write(budget), Token);
                return $"set {budget.Id} {budget.Mode} {budget.IsStrict} {budget.LimitUsd} {budget.LimitTokens} {budget.Spent}";
            case 2:
                await units.ExecuteAsync($"UPDATE coordination.step_claim SET epoch = {++epoch} WHERE id = {current.Id}", Token);
                return $"take over; charge of the old owner: {await ChargeAsync(store, current)} {(claim = current with { Epoch = epoch }).Epoch}";
            case 3:
                return $"left {await store.LeftAsync(current, Token)}, covered {(await store.CoverageAsync(Token)).AgentTypes.Contains(name)}";
            case 4:
                return $"concurrent charges: {await ChargeConcurrentlyAsync(store, current)}";
            default:
                return $"charge: {await ChargeAsync(store, current)}";
        }
    }

    public async Task<string> MessageOperationAsync()
    {
        var (store, topic) = (MessageStore.Of(units.Dialect), One("a", "b"));
        await using var work = units.Create(alone: true);
        switch (dice.Next(20))
        {
            case < 3 when claim is null:
                await StartAsync();
                return "start";
            case 0 when dice.Next(4) == 0:
                await units.ExecuteAsync(
                    $"UPDATE coordination.run SET status = 'Completed', ended_at = {Sql.Now} WHERE run_id = {runId}",
                    Token
                );
                return "end";
            case < 10 when claim is not null:
                var next = await store.NextAsync(units, claim, topic);
                if (next is not null)
                    work.Execute(store.Take(units.Dialect, claim, new MessageTake(next.Id, One(null, "unreadable"))));
                await work.CommitAsync(Token);
                return $"receive {topic}: {next?.Id} {next?.Payload}";
            default:
                var message = new NewMessage(runId, $"{dice.Next(12)}", topic, One("1", "2")) { Tenant = One(null, Tenant, "other") };
                var early = dice.Next(4) > 0;
                var sent = await store.SendAsync(work, message, early, Token);
                await work.CommitAsync(Token);
                return $"send {message} {early}: {sent with { ReadAt = null }} {sent.ReadAt is not null}";
        }
    }

    public async Task<string> VersionedOperationAsync()
    {
        var (subject, tenant) = ($"{name}-{dice.Next(2)}", One(Tenant, "other"));
        if (dice.Next(2) == 0)
        {
            var backends = BackendStore.Of(units);
            var (row, isStale) = (await backends.ReadAsync(subject, Token), dice.Next(3) == 0);
            var state = new BackendState { Buckets = new RateCredit(dice.Next(100), 0) };
            var decision = new BackendDecision(state, new TeamDemand("", dice.Next(1_000), 0), default);
            var isStored = await backends.TryWriteAsync(
                subject,
                isStale ? versions.GetValueOrDefault(subject) : row.Version,
                decision,
                Token
            );
            versions[subject] = row.Version;
            return $"backend {subject} {row.State.Buckets} {row.Others.Count}, stale {isStale}: {isStored}";
        }

        var records = RecordStore.Of(units.Dialect);
        var put = new RecordPut(tenant, subject, dice.Next(4), JsonSerializer.SerializeToElement(dice.Next(100)), "ada");
        await using var work = units.Create(alone: true);
        var found = await records.PutAsync(work, put, Token);
        await work.CommitAsync(Token);
        var history = await records.HistoryAsync(units, tenant, subject, before: dice.Next(1, 6), limit: dice.Next(1, 4), Token);
        return $"{put}: {found}; {string.Join(',', history.Select(one => $"{one.Version}={one.Value} {one.WrittenBy}"))}";
    }

    private T One<T>(params T[] choices) => choices[dice.Next(choices.Length)];

    private BudgetRow DrawBudget()
    {
        var budget = new BudgetRow
        {
            Id = BudgetRules.OfRun(runId),
            Mode = One(BudgetMode.Hold, BudgetMode.Fail, BudgetMode.Warn),
            IsStrict = One(false, true),
            LimitUsd = One<long?>(null, 0, 100, 1_000),
            LimitTokens = One<long?>(null, null, 0, 100, 1_000),
            Spent = new(One(0, 90), One(0, 100)),
            ChangedBy = "ada",
        };
        // One period has ended long ago, and the other will not end during the test.
        var end = DateTimeOffset.UnixEpoch.AddYears(One(1, 200));
        return dice.Next(2) == 0
            ? budget
            : budget with
            {
                Id = $"agent:{name}/month",
                Period = BudgetPeriod.Month,
                PeriodStart = DateTimeOffset.UnixEpoch,
                PeriodEnd = end,
            };
    }

    private static async Task<string> VerdictAsync(BudgetStore store, StepClaim by, string key, Estimate likely)
    {
        try
        {
            var refusal = await store.ChargeAsync(by, key, "model", likely, new(2 * likely.Usd, 2 * likely.Tokens), Token);
            return $"{refusal?.Verdict} {refusal?.Budget.Id} {refusal?.Budget.Spent}";
        }
        catch (GuardFailedException)
        {
            return "fenced";
        }
    }

    /// <summary>PostgreSQL batches these charges. They are equal, so their order does not matter, and one comes from a former owner.</summary>
    private async Task<string> ChargeConcurrentlyAsync(BudgetStore store, StepClaim by)
    {
        var (prefix, stale) = (dice.Next(), dice.Next(6));
        var verdicts = await Task.WhenAll(
            Enumerable.Range(0, 6).Select(i => VerdictAsync(store, i == stale ? by with { Epoch = 0 } : by, $"{prefix}-{i}", new(10, 10)))
        );
        return $"{verdicts[stale]}; {string.Join(',', verdicts.Order(StringComparer.Ordinal))}";
    }

    private async Task<string> ChargeAsync(BudgetStore store, StepClaim by)
    {
        var likely = new Estimate(One<long?>(null, 0, 10, 60), One(0, 10, 60));
        var verdict = await VerdictAsync(store, by, $"key-{dice.Next(8)}", likely);
        string[] ids = [BudgetRules.OfRun(runId), $"agent:{name}/month"];
        var reserved = await units.QueryAsync(
            $"SELECT id, reserved_usd, reserved_tokens FROM coordination.budget WHERE id {ids:in} ORDER BY id",
            row => $"{row.Long("reserved_usd")}/{row.Long("reserved_tokens")}",
            Token
        );
        var waits = await units.QueryAsync(
            $"SELECT budget_id, revision, unpriced_model FROM coordination.budget_wait WHERE run_id = {runId} ORDER BY budget_id",
            row => $"{row.Text("budget_id")} {row.Long("revision")} {row.TextOrNull("unpriced_model")}",
            Token
        );
        return $"{likely} {verdict}; reserved {string.Join(',', reserved)}; waits {string.Join(',', waits)}";
    }

    private async Task<StepClaim> StartAsync()
    {
        var (budget, empty) = (BudgetRules.OfRun(runId), Array.Empty<byte>());
        await units.ExecuteAsync(
            $$"""
            INSERT INTO coordination.run (run_id, version, status, tenant, requester, name, plan_hash, plan, steps, accepted_at, deadline_at, history_count,
              compensated, transaction_id, hops, budgets)
            VALUES ({{runId}}, 1, 'Running', {{Tenant}}, 'ada', 'trial', '', '{"steps":[]}', '[]', {{Sql.Now}}, {{Sql.Now}}, 0, '[]', {{runId}}, 1, {{budget}})
            """,
            Token
        );
        await units.ExecuteAsync(
            $"""
            INSERT INTO coordination.step_claim (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at,
              cancel_requested, message, envelope, created_at, claimed_at)
            VALUES ({runId}, {runId}, 'step', 1, FALSE, {name}, {Tenant}, 'open', 'worker', 1, 0, {Sql.Now}, FALSE, {empty}, '', {Sql.Now}, {Sql.Now})
            """,
            Token
        );
        var command = new ExecuteCommand
        {
            RunId = runId,
            StepId = "step",
            Attempt = 1,
            AgentType = name,
            TimeoutMs = 1,
            Input = JsonElement.Parse("1"),
            Budgeted = true,
        };
        return claim = new StepClaim
        {
            Id = runId,
            Epoch = 1,
            Command = command,
            Envelope = envelopes.Root(runId),
            ClaimedAt = default,
            AskedAt = 0,
        };
    }
}
