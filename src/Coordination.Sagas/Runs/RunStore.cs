using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>The tables beside the run's row: history, business scopes, refusals, and the agent types a plan may name.</summary>
internal sealed class RunStore(SqlDialect sql, RunsOptions options, Func<IEnumerable<string>> localAgentTypes)
{
    public StepRows Steps { get; } = new(sql);
    public RunChains Chains { get; } = new(sql, options.Loops);
    public LockStore Locks { get; } = LockStore.Of(sql);

    /// <summary>Null for a store without batches.</summary>
    public RecentRuns? Recent { get; init; }

    /// <summary>Null for a store without batches.</summary>
    public FreeScopes? FreeScopes { get; init; }

    /// <summary>Null for a store without admission limits.</summary>
    public AdmissionGate? Admission { get; init; }

    /// <summary>Null for a store without budgets for customers.</summary>
    public CustomerBudgets? Customers { get; init; }

    private const string ReleaseScopes = """
        DELETE FROM coordination.run_scope s USING {rows}
        WHERE s.tenant = r."tenant" AND s.requester = r."requester" AND s.scope = r."scope" AND s.run_id = r."run"
        """;

    private volatile KnownAgents met = KnownAgents.None;
    private readonly string readTypes = $"""
        SELECT t.agent_type, c.contract, EXISTS (SELECT 1 FROM {sql.Table("agent_instance")} i WHERE i.agent_type = t.agent_type
          AND NOT i.compensates)
          AND NOT EXISTS (SELECT 1 FROM {sql.Table("agent_instance")} i WHERE i.agent_type = t.agent_type AND i.compensates)
        FROM {sql.Table("agent_type")} t LEFT JOIN {sql.Table("agent_contract")} c ON c.agent_type = t.agent_type
        """;
    private readonly string readScope =
        $"SELECT s.run_id, COALESCE(r.status IN ('Cancelling', 'Compensating'), false), r.watched_by FROM {sql.Table("run_scope")} s "
        + $"LEFT JOIN {sql.Table("run")} r ON r.run_id = s.run_id WHERE s.tenant = @tenant AND s.requester = @requester AND s.scope = @scope";
    private readonly string takeScope =
        $"INSERT INTO {sql.Table("run_scope")} (tenant, requester, scope, run_id) VALUES (@tenant, @requester, @scope, @run)";
    private readonly string releaseScope =
        $"DELETE FROM {sql.Table("run_scope")} WHERE tenant = @tenant AND requester = @requester AND scope = @scope AND run_id = @run";
    private readonly string join =
        $"INSERT INTO {sql.Table("run_join")} (run_id, joined_run_id, at) VALUES (@run, @joined, {sql.Now}) ON CONFLICT (run_id) DO NOTHING";
    private readonly string refuse =
        $"INSERT INTO {sql.Table("run_rejection")} (message_id, run_id, tenant, at, reason, problems, watched_by) "
        + $"VALUES (@message, @run, @tenant, {sql.Now}, @reason, @problems, @watched_by)";

    // Only a prefilter: an input may contain the same text, so the plan is parsed after a match.
    private readonly string needsPlan =
        $"({sql.Contains("r.plan", "'\"pivot\":true'")} OR {sql.Contains("r.plan", "'\"keepCompleted\":true'")})";
    private readonly string append =
        $"INSERT INTO {sql.Table("run_history")} (run_id, seq, at, type, step_id, attempt, message_id, causation_id, data) "
        + $"VALUES (@run, @seq, {sql.Now}, @type, @step, @attempt, @message, @causation, @data)";

    /// <summary>
    /// Returns the known agent types and their contracts. Registrations are permanent, so the tables are read only if the plan names something that this process has not
    /// cached. A read inside the unit of work would exclude it from the group commit.
    /// </summary>
    public async ValueTask<KnownAgents> KnownAgentsAsync(IUnitOfWork work, RunPlan plan, CancellationToken cancellationToken)
    {
        if (met.Know(plan))
            return met;
        var announced = await work.QueryAsync(
            new Statement(readTypes),
            row => new AnnouncedAgent(row.GetString(0), row.IsDBNull(1) ? null : row.GetString(1), row.GetBoolean(2)),
            cancellationToken
        );
        // Local agents are known even before their announcement is handled.
        return met = new KnownAgents(announced, [.. options.AgentTypes, .. localAgentTypes()]);
    }

    /// <summary>The contracts that agents of a type have announced, except retired ones.</summary>
    public async ValueTask<IReadOnlyList<string>> ContractsOfAsync(
        IUnitOfWork work,
        string agentType,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            new Statement(
                $"SELECT contract FROM {sql.Table("agent_contract")} WHERE agent_type = @type AND contract NOT IN "
                    + $"(SELECT contract FROM {sql.Table("contract_deprecation")} WHERE agent_type = @type AND retired_from <= {sql.Now})",
                ("type", agentType, ColumnKind.Text)
            ),
            row => row.GetString(0),
            cancellationToken
        );

    /// <summary>Whether a timer is still pending. A timer that is being delivered is due now, or again after its sender's lease, and does not count.</summary>
    public async ValueTask<bool> IsPendingAsync(IUnitOfWork work, Guid token, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                new Statement(
                    $"SELECT 1 FROM {sql.Table("outbox")} WHERE token = @token AND handed_over_at IS NULL AND due_at > (SELECT {sql.NowPlus("@lease")})",
                    ("token", token, ColumnKind.Uuid),
                    ("lease", 30_000L, ColumnKind.Int64)
                ),
                row => row.GetInt32(0),
                cancellationToken
            )
        ).Count > 0;

    /// <summary>Returns the unfinished run of a requester and business scope, and whether it is only cancelling or compensating.</summary>
    public async ValueTask<(Guid RunId, bool IsEnding, string? WatchedBy)?> RunOfScopeAsync(
        IUnitOfWork work,
        string tenant,
        string requester,
        string scope,
        CancellationToken cancellationToken
    )
    {
        var statement = new Statement(
            readScope,
            ("tenant", tenant, ColumnKind.Text),
            ("requester", requester, ColumnKind.Text),
            ("scope", scope, ColumnKind.Text)
        );
        return
            await work.QueryAsync(
                statement,
                row => (sql.ReadGuid(row, 0), row.GetBoolean(1), row.IsDBNull(2) ? null : row.GetString(2)),
                cancellationToken
            )
                is [var run, ..]
            ? run
            : null;
    }

    /// <summary>Reads the parent that a submission names and locks it until the unit of work ends. Returns null if this tenant has no such run.</summary>
    public async ValueTask<ParentRun?> ParentAsync(IUnitOfWork work, RunParent asked, string tenant, CancellationToken cancellationToken)
    {
        var (run, child) = (sql.Table("run"), sql.Table("run_child"));
        var found = await work.QueryAsync(
            new Statement(
                $"""
                SELECT r.status, r.deadline_at, COALESCE((SELECT c.root_run_id FROM {child} c WHERE c.run_id = r.run_id), r.run_id),
                  COALESCE((SELECT c.depth FROM {child} c WHERE c.run_id = r.run_id), 0), r.steps, r.content, r.watched_by,
                  (SELECT count(*) FROM (SELECT 1 AS one FROM {child} d
                    WHERE d.root_run_id = COALESCE((SELECT c.root_run_id FROM {child} c WHERE c.run_id = r.run_id), r.run_id) LIMIT @most) AS d),
                  r.priority, r.fairness_key, r.locks, r.request
                FROM {run} r WHERE r.run_id = @run AND r.tenant = @tenant {sql.ForShare}
                """,
                ("run", asked.RunId, ColumnKind.Uuid),
                ("tenant", tenant, ColumnKind.Text),
                ("most", RunLimits.AbsoluteMaxDescendants, ColumnKind.Int32)
            ),
            row =>
                (
                    Run: new ParentRun
                    {
                        Status = Enum.Parse<RunStatus>(row.GetString(0)),
                        DeadlineAt = sql.ReadTime(row, 1),
                        Root = sql.ReadGuid(row, 2),
                        Depth = row.GetInt32(3),
                        Descendants = (int)row.GetInt64(7),
                        WatchedBy = row.IsDBNull(6) ? null : row.GetString(6),
                        Priority = row.IsDBNull(8) ? null : row.GetString(8),
                        FairnessKey = row.IsDBNull(9) ? null : row.GetString(9),
                        Request = row.IsDBNull(11) ? null : row.GetString(11),
                        IsAtWork = false,
                        MayCallMore = false,
                    },
                    Steps: row.GetString(4),
                    Content: row.IsDBNull(5) ? null : row.GetString(5),
                    Locks: row.IsDBNull(10) ? null : row.GetString(10)
                ),
            cancellationToken
        );
        if (found is not [var (parent, steps, content, locks)])
            return null;
        // Only a statement after the lock sees the steps of a commit that the lock has waited for.
        if (StepRows.IsSplit(steps))
            (steps, content) = await StepRows.ReadOneAsync(work, asked.RunId, asked.StepId, cancellationToken);
        return parent.WithStep(asked.StepId, steps, content) with
        {
            // A run that no step awaits is no part of the holder's work.
            Holder = locks is null || asked.Call is null ? null : ParentRun.HolderOf(asked.StepId, steps, locks),
        };
    }

    /// <summary>
    /// Returns the child-run limits of the tree's root plan and of the calling agent type. A plan that a step submitted is ignored, because an agent could otherwise
    /// raise its own limits.
    /// </summary>
    public async ValueTask<IEnumerable<CallLimits?>> CallLimitsAsync(
        IUnitOfWork work,
        Guid root,
        string? agentType,
        CancellationToken cancellationToken
    )
    {
        var plans = await work.QueryAsync(
            new Statement(
                $"""
                SELECT r.plan FROM {sql.Table("run")} r WHERE r.run_id = @root AND NOT EXISTS (
                  SELECT 1 FROM {sql.Table("run_history")} h WHERE h.run_id = r.run_id AND h.seq = 1 AND h.causation_id IS NOT NULL)
                """,
                ("root", root, ColumnKind.Uuid)
            ),
            row => JsonSerializer.Deserialize(row.GetString(0), RunJson.Default.RunPlan)!.Calls,
            cancellationToken
        );
        var types = await work.QueryAsync(
            new Statement(
                $"SELECT call_depth, called_runs FROM {sql.Table("agent_type")} WHERE agent_type = @type",
                ("type", agentType, ColumnKind.Text)
            ),
            row => new CallLimits { Depth = row.IsDBNull(0) ? null : row.GetInt32(0), Runs = row.IsDBNull(1) ? null : row.GetInt32(1) },
            cancellationToken
        );
        return plans.Concat(types);
    }

    /// <summary>Records a child run's position in its tree.</summary>
    public void Below(IUnitOfWork work, Guid runId, Guid parentId, ParentRun parent) =>
        work.Execute(
            new Statement(
                $"INSERT INTO {sql.Table("run_child")} (run_id, parent_run_id, root_run_id, depth) VALUES (@run, @parent, @root, @depth)",
                ("run", runId, ColumnKind.Uuid),
                ("parent", parentId, ColumnKind.Uuid),
                ("root", parent.Root, ColumnKind.Uuid),
                ("depth", parent.Depth + 1, ColumnKind.Int32)
            )
        );

    /// <summary>Returns the unfinished child runs. It locks the parent, so no child starts until the unit of work ends.</summary>
    public async ValueTask<IReadOnlyList<Guid>> ChildrenAsync(
        IUnitOfWork work,
        Guid runId,
        RunAction.StopChildren which,
        CancellationToken cancellationToken
    )
    {
        StatementParameter run = ("run", runId, ColumnKind.Uuid);
        await LockAsync(work, run, cancellationToken);
        return await work.QueryAsync(
            new Statement(
                $"""
                SELECT r.run_id FROM {sql.Table("run_child")} c JOIN {sql.Table("run")} r ON r.run_id = c.run_id
                WHERE c.parent_run_id = @run AND r.ended_at IS NULL AND (r.parent_call IS NOT NULL OR NOT @called) AND (@step IS NULL OR r.parent_step_id = @step)
                """,
                run,
                ("called", which.Called, ColumnKind.Bool),
                ("step", which.StepId, ColumnKind.Text)
            ),
            row => sql.ReadGuid(row, 0),
            cancellationToken
        );
    }

    /// <summary>
    /// Returns the awaited child runs. Each child's pivot state includes its descendants, except below a run that is ending early, whose children may be part of a
    /// compensation. It locks the parent, so no child starts until the unit of work ends.
    /// </summary>
    public async ValueTask<IReadOnlyList<ChildRun>> ChildrenAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
    {
        StatementParameter id = ("run", runId, ColumnKind.Uuid);
        await LockAsync(work, id, cancellationToken);
        var (run, child) = (sql.Table("run"), sql.Table("run_child"));
        var rows = await work.QueryAsync(
            new Statement(
                $"""
                WITH RECURSIVE below (run_id, called_run_id) AS (
                  SELECT r.run_id, r.run_id FROM {child} c JOIN {run} r ON r.run_id = c.run_id WHERE c.parent_run_id = @run AND r.parent_call IS NOT NULL
                  UNION ALL
                  SELECT r.run_id, b.called_run_id FROM below b JOIN {run} p ON p.run_id = b.run_id JOIN {child} c ON c.parent_run_id = b.run_id
                    JOIN {run} r ON r.run_id = c.run_id WHERE r.parent_call IS NOT NULL AND p.ending IS NULL)
                SELECT b.called_run_id, r.run_id, r.parent_step_id, r.ended_at, r.ending, r.history_count,
                  CASE WHEN {needsPlan} THEN r.plan END, CASE WHEN {needsPlan} THEN r.steps END, r.compensated
                FROM below b JOIN {sql.Table("whole_run")} r ON r.run_id = b.run_id
                WHERE NOT EXISTS (SELECT 1 FROM {sql.Table("run_continuation")} k WHERE k.source_run_id = b.run_id)
                """,
                id
            ),
            row =>
                (
                    Called: sql.ReadGuid(row, 0),
                    Run: ChildRows.Of(
                        sql.ReadGuid(row, 1),
                        row.GetString(2),
                        row.IsDBNull(3) ? null : sql.ReadTime(row, 3),
                        row.IsDBNull(4) ? null : row.GetString(4),
                        row.GetInt32(5),
                        row.IsDBNull(6) ? null : (row.GetString(6), row.GetString(7))
                    ) with
                    {
                        HasNoCompensatedStep = row.GetString(8) == "[]",
                    }
                ),
            cancellationToken
        );
        var pivots = rows.ToLookup(row => row.Called, row => row.Run.Pivot);
        return [.. rows.Where(row => row.Called == row.Run.RunId).Select(row => row.Run with { Pivot = pivots[row.Called].Max() })];
    }

    /// <summary>Whether the parent has asked this run to compensate. It reads the parent's row, because any sender could have sent the request.</summary>
    public async ValueTask<bool> IsCompensatedWithParentAsync(
        IUnitOfWork work,
        Guid callerId,
        Guid runId,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            new Statement(
                $"SELECT ending FROM {sql.Table("run")} WHERE run_id = @run AND ending IS NOT NULL",
                ("run", callerId, ColumnKind.Uuid)
            ),
            row => ChildRows.Asks(row.GetString(0), runId),
            cancellationToken
        )
            is [true];

    private async ValueTask LockAsync(IUnitOfWork work, StatementParameter run, CancellationToken cancellationToken) =>
        // Lock in a separate statement: only the next statement sees a child that was committed while this one waited for the lock.
        await work.QueryAsync(
            new Statement($"SELECT 1 FROM {sql.Table("run")} WHERE run_id = @run {sql.ForUpdate}", run),
            row => 1,
            cancellationToken
        );

    /// <summary>Reserves a business scope. Of two concurrent submissions, the later one violates the key, is retried and joins the first.</summary>
    public void TakeScope(IUnitOfWork work, string tenant, string requester, string scope, Guid runId) =>
        work.Execute(Scope(takeScope, tenant, requester, scope, runId));

    public void ReleaseScope(IUnitOfWork work, string tenant, string requester, string scope, Guid runId) =>
        work.Execute(Scope(releaseScope, tenant, requester, scope, runId) with { ForMany = ReleaseScopes });

    public void Joined(IUnitOfWork work, Guid runId, Guid joined) =>
        work.Execute(new Statement(join, ("run", runId, ColumnKind.Uuid), ("joined", joined, ColumnKind.Uuid)));

    public void Refused(IUnitOfWork work, Guid runId, Envelope cause, Team? team, IReadOnlyList<Problem> problems) =>
        work.Execute(
            new Statement(
                refuse,
                ("watched_by", Watchers.And(null, team), ColumnKind.Text),
                ("message", cause.MessageId, ColumnKind.Uuid),
                ("run", runId, ColumnKind.Uuid),
                ("tenant", cause.Tenant, ColumnKind.Text),
                ("reason", problems[0].Code, ColumnKind.Text),
                ("problems", StoredProblem.Write(problems), ColumnKind.Text)
            )
        );

    /// <summary>Adds one statement per entry. The statements of one decision, and of a whole group commit, are merged into one.</summary>
    public void Append(IUnitOfWork work, Guid runId, Envelope cause, IReadOnlyList<HistoryEntry> entries)
    {
        foreach (var entry in entries)
        {
            work.Execute(
                new Statement(
                    append,
                    ("run", runId, ColumnKind.Uuid),
                    ("seq", entry.Sequence, ColumnKind.Int32),
                    ("type", entry.Type, ColumnKind.Text),
                    ("step", entry.StepId, ColumnKind.Text),
                    ("attempt", entry.Attempt, ColumnKind.Int32),
                    ("message", cause.MessageId, ColumnKind.Uuid),
                    ("causation", cause.CausationId, ColumnKind.Uuid),
                    (
                        "data",
                        entry.Data.Count == 0
                            ? null
                            : JsonSerializer.Serialize(entry.Data, RunJson.Default.IReadOnlyDictionaryStringString),
                        ColumnKind.Text
                    )
                )
                {
                    IsAppended = true,
                }
            );
        }
    }

    private static Statement Scope(string text, string tenant, string requester, string scope, Guid runId) =>
        new(
            text,
            ("tenant", tenant, ColumnKind.Text),
            ("requester", requester, ColumnKind.Text),
            ("scope", scope, ColumnKind.Text),
            ("run", runId, ColumnKind.Uuid)
        );
}
