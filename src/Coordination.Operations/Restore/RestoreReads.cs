using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads a <see cref="RestoreFile"/> from the old database, and compares it with the restored one.</summary>
internal sealed class RestoreReads(IUnitOfWorkFactory units)
{
    private readonly LostRefusals refusals = new(units);

    public async Task<RestoreFile> SaveAsync(DateTimeOffset? since, CancellationToken ct)
    {
        var start = since ?? DateTimeOffset.UnixEpoch;
        // A request that no host has handled counts too, unless its run has ended without it.
        var cancelled = await IdsAsync(
            $"""
            SELECT run_id AS id FROM coordination.run_history WHERE type = 'cancel-requested'
            UNION SELECT id FROM (
              SELECT run_id AS id FROM coordination.monitor_audit WHERE kind = 'run.cancel' AND outcome = 'done'
              UNION SELECT group_id FROM coordination.outbox WHERE message_type = 'run.cancel.v1') AS asked
            WHERE id IS NOT NULL AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = asked.id AND r.ended_at IS NOT NULL)
            """,
            ct
        );
        // Whatever has ended a continued run, its work has gone on.
        var continuations = await new LostContinuations(units).SaveAsync(ct);
        var continued = continuations.Select(one => one.SourceRunId).ToHashSet();
        cancelled = [.. cancelled.Except(continued)];
        var refused = (await refusals.RunsAsync(start, ct)).Except(continued).ToList();
        var now = (await units.QueryAsync($"SELECT {Sql.Now} AS at", row => row.Time("at"), ct))[0];
        return new()
        {
            Format = RestoreFile.CurrentFormat,
            Installation = await InstallationAsync(ct),
            Since = since,
            SavedAt = now,
            LastActivity = await LastActivityAsync(before: null, ct),
            LastOmitted = await LastActivityAsync(start, ct),
            Conversations = await IdsAsync($"SELECT id FROM coordination.conversation", ct),
            Turns = await IdsAsync(
                $"""
                SELECT run_id AS id FROM coordination.conversation_turn WHERE sent_at >= {start}
                UNION SELECT CASE input_hash WHEN '' THEN message ELSE run_id END FROM coordination.conversation_tombstone WHERE ended_at >= {start}
                """,
                ct
            ),
            Messages = [.. (await TurnsAsync($"t.sent_at >= {start}", ct)).Select(turn => turn.Message)],
            Stops = await StopsAsync(ct),
            PausedSchedules = await IdsAsync($"SELECT id FROM coordination.schedule WHERE paused OR deleted_at IS NOT NULL", ct),
            Cancelled = cancelled,
            Refused = [.. refused.Except(cancelled)],
            CleanedUp = await refusals.CleanedUpAsync(ct),
            Decisions = await refusals.DecisionsAsync(start, ct),
            Continuations = continuations,
            Ended = await IdsAsync(
                $"""
                SELECT run_id AS id FROM coordination.run
                WHERE run_id {cancelled.Union(refused):in} AND ended_at IS NOT NULL AND ending NOT LIKE '%"undoUntil":%'
                """,
                ct
            ),
            Compensated = await refusals.CompensatedAsync(ct),
            Erasures = await ErasureList.ReadAsync(units, ct),
            Runs = await units.QueryAsync(
                $"""
                SELECT r.run_id, COALESCE(r.parent_run_id, c.origin_run_id) AS started_by, r.name, lower(r.status) AS status
                FROM coordination.run r LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id
                WHERE r.accepted_at >= {start} ORDER BY r.accepted_at, r.run_id
                """,
                row => new SavedRun(row.Id("run_id"), row.IdOrNull("started_by"), row.Text("name"), row.Text("status")),
                ct
            ),
            Effects = await EffectsAsync($"changed_at >= {start}", ct),
            Budgets = await BudgetsAsync($"(period IS NOT NULL AND tenant IS NULL) OR changed_at >= {start}", ct),
            SpentMicroUsd = await SpentAsync(ct),
        };
    }

    public async Task<LostPeriod> CompareAsync(RestoreFile file, IReadOnlySet<Guid> cancelled, CancellationToken ct)
    {
        var acted = file.Effects.Select(effect => effect.RunId).ToHashSet();
        var ids = acted
            .Union(file.Runs.SelectMany(run => new[] { run.Id, run.StartedBy ?? run.Id }))
            .Union((file.Decisions ?? []).Select(decision => decision.Id))
            .ToList();
        var runs = await units.QueryAsync(
            $"""
            SELECT run_id, status FROM coordination.run WHERE run_id {ids:in}
            UNION ALL SELECT group_id, 'Running' FROM coordination.outbox o WHERE message_type LIKE 'run.submit.%' AND group_id {ids:in}
              AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = o.group_id)
            """,
            row => (Id: row.Id("run_id"), IsRunning: row.Text("status") == "Running"),
            ct
        );
        var (isRunning, names) = (runs.DistinctBy(run => run.Id).ToDictionary(), file.Budgets.Select(budget => budget.Id));
        var budgets = (await BudgetsAsync($"id {names:in}", ct)).ToDictionary(budget => budget.Id, StringComparer.Ordinal);
        var known = await KnownKeysAsync(file, ct);
        var rules = new RepeatRules(
            file,
            isRunning,
            cancelled,
            (await refusals.CompensatedAsync(ct)).Union(await refusals.CleanedUpAsync(ct)).ToHashSet()
        );
        return new(
            file.GapAfter(await LastActivityAsync((await RestoreLog.ReadAsync(units, ct)).BegunAt, ct)),
            [.. file.Effects.Where(effect => !known.Contains(effect.Key)).Select(rules.Judge)],
            [.. file.Runs.Where(run => !isRunning.ContainsKey(run.Id)).Select(rules.Judge)],
            [
                .. file
                    .Budgets.Select(old => new LostBudget(old, budgets.GetValueOrDefault(old.Id)))
                    .Where(budget =>
                        budget.Old != budget.Restored && (budget.Restored is not null || BudgetRules.RunOf(budget.Old.Id) is null)
                    ),
            ],
            Money.Usd(Math.Max(0, file.SpentMicroUsd - await SpentAsync(ct)))
        )
        {
            Decisions = await refusals.LostAsync(file, rules, ct),
        };
    }

    /// <summary>Returns the keys of the file's effects that this database has. Here they may still belong to a run that was continued later.</summary>
    public async Task<HashSet<string>> KnownKeysAsync(RestoreFile file, CancellationToken ct)
    {
        var owners = file.Effects.Select(effect => effect.RunId).Union((file.Continuations ?? []).Select(one => one.SourceRunId));
        return [.. (await EffectsAsync($"run_id {owners:in}", ct)).Select(effect => effect.Key)];
    }

    /// <summary>Returns the runs of the open turns that repeat a lost message's id with another input, and so have other idempotency keys.</summary>
    public async Task<IReadOnlyList<Guid>> ChangedTurnsAsync(RestoreFile file, CancellationToken ct)
    {
        HashSet<Guid> messages = [.. file.Messages ?? []];
        var repeats = (await TurnsAsync($"t.status = 'open'", ct)).Where(turn => messages.Contains(turn.Message));
        return [.. repeats.Select(turn => turn.RunId).Except(file.Turns ?? [])];
    }

    public async Task<Guid> InstallationAsync(CancellationToken ct) =>
        (await SubjectKey.ReadAsync(units, ct)).IdOf(new("", "installation"));

    public Task<IReadOnlyList<SavedStop>> StopsAsync(CancellationToken ct) =>
        units.QueryAsync(
            $"""
            SELECT id, covers, run_id, ends_at FROM coordination.fleet_stop
            WHERE ended_at IS NULL AND (ends_at IS NULL OR ends_at > {Sql.Now}) ORDER BY set_at
            """,
            row => new SavedStop(row.Id("id"), row.Text("covers").Trim('\n'), row.IdOrNull("run_id"), row.TimeOrNull("ends_at")),
            ct
        );

    public Task<IReadOnlyList<Guid>> IdsAsync(Sql query, CancellationToken ct) => units.QueryAsync(query, row => row.Id("id"), ct);

    /// <summary>Reads only records that never change, so the steps of a restore leave the result for an earlier time as it is.</summary>
    private async Task<DateTimeOffset> LastActivityAsync(DateTimeOffset? before, CancellationToken ct)
    {
        Sql latest = $"""
            SELECT max(at) AS at FROM (
              SELECT at FROM coordination.run_history UNION ALL SELECT at FROM coordination.effect_journal
              UNION ALL SELECT set_at FROM coordination.fleet_stop UNION ALL SELECT erased_at FROM coordination.erasure) AS activity
            {Sql.If(before is not null, $"WHERE at < {before}")}
            """;
        return (await units.QueryAsync(latest, row => row.TimeOrNull("at"), ct))[0] ?? DateTimeOffset.UnixEpoch;
    }

    private Task<IReadOnlyList<(Guid RunId, Guid Message)>> TurnsAsync(Sql condition, CancellationToken ct) =>
        units.QueryAsync(
            $"""
            SELECT c.tenant, c.team, c.agent_type, c.key, t.message_id, t.run_id
            FROM coordination.conversation c JOIN coordination.conversation_turn t ON t.conversation_id = c.id WHERE {condition} ORDER BY t.run_id
            """,
            row =>
            {
                var conversation = new ConversationKey(row.Text("tenant"), row.Text("agent_type"), row.Text("key"));
                return (row.Id("run_id"), TurnIdentity.MessageOf(conversation, row.Text("team"), row.Text("message_id")));
            },
            ct
        );

    /// <summary>Reads the effects that have or may have happened.</summary>
    private Task<IReadOnlyList<SavedEffect>> EffectsAsync(Sql condition, CancellationToken ct) =>
        units.QueryAsync(
            $"""
            SELECT run_id, step_id, compensating, tool, class, status, effect_key FROM coordination.effect
            WHERE {condition} AND class <> 'pure' AND status NOT IN ('failed', 'retryable') ORDER BY created_at, effect_key
            """,
            row => new SavedEffect(
                row.Id("run_id"),
                row.Text("step_id"),
                row.Bool("compensating"),
                row.Text("tool"),
                row.Text("class"),
                row.Text("status"),
                row.Text("effect_key")
            ),
            ct
        );

    private Task<IReadOnlyList<SavedBudget>> BudgetsAsync(Sql condition, CancellationToken ct) =>
        units.QueryAsync(
            $"""
            SELECT id, limit_usd, limit_tokens, spent_usd, spent_tokens FROM (
              SELECT id, limit_usd, limit_tokens, spent_usd, spent_tokens, period, tenant, changed_at FROM coordination.budget
              UNION ALL SELECT id, limit_usd, limit_tokens, 0, 0, period, NULL, changed_at FROM coordination.budget_rule WHERE prefix IS NOT NULL
            ) AS budgets WHERE {condition} ORDER BY id
            """,
            row => new SavedBudget(
                row.Text("id"),
                row.LongOrNull("limit_usd"),
                row.LongOrNull("limit_tokens"),
                row.Long("spent_usd"),
                row.Long("spent_tokens")
            ),
            ct
        );

    private async Task<long> SpentAsync(CancellationToken ct) =>
        (
            await units.QueryAsync(
                $"SELECT CAST(COALESCE(sum(usd), 0) AS bigint) AS usd FROM coordination.spend_day",
                row => row.Long("usd"),
                ct
            )
        )[0];
}
