using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>Links a run or a ballot to the run that caused it, hands budgets down, and applies the <see cref="LoopRules"/>.</summary>
internal sealed class RunChains(SqlDialect sql, LoopPolicy loops)
{
    private readonly BudgetTable budgets = new(sql);
    private readonly string chain = sql.Table("run_chain");

    /// <summary>Records a new run's chain and own budget. Returns the ids of the budgets that cover it, or null. It reads nothing for a run that no step has submitted.</summary>
    /// <remarks>A continuation gets the budgets of the run that it has <paramref name="continued"/>, so that its spending counts on.</remarks>
    public async ValueTask<string?> StartAsync(
        SubmitRun submission,
        ChainOrigin? origin,
        bool isChild,
        string? conversationBudget,
        RunDelivery delivery,
        RunSaga? continued = null
    )
    {
        var (work, ids) = (delivery.Work, BudgetRules.Split(continued is null ? origin?.Budgets : continued.Budgets).ToList());
        if (conversationBudget is not null)
            ids = ids.With(conversationBudget);
        if (origin is not null)
        {
            ids = origin.IsCompensating ? ids.With(BudgetRules.Compensation) : ids;
            var streak = LoopRules.StreakAfter(origin);
            if (streak == LoopRules.WarnAt)
                work.Execute(SpendAlerts.Loop(origin));
            if (streak >= LoopRules.HoldAt && loops == LoopPolicy.Hold && !await IsEnforcedAsync(ids, delivery))
            {
                var hold = new BudgetRow
                {
                    Id = BudgetRules.OfLoop(origin.ChainId),
                    Mode = BudgetMode.Hold,
                    LimitUsd = 0,
                    LimitTokens = 0,
                    ChangedBy = "loop detection",
                    Revision = delivery.Cause.SentAt.ToUnixTimeMilliseconds(),
                };
                work.Execute(budgets.Write(hold, replace: false));
                (ids, streak) = (ids.With(hold.Id), 0);
            }
            Link(work, submission.RunId, origin, isChild ? "child" : "detached", streak);
        }
        if (continued is null && submission.Plan.Budget is { } own)
        {
            var budget = new BudgetRow
            {
                Id = BudgetRules.OfRun(submission.RunId),
                Mode = Enum.Parse<BudgetMode>(own.WhenUsedUp ?? "hold", ignoreCase: true),
                IsStrict = own.Strict is true,
                LimitUsd = own.Usd is { } usd ? Money.Micro(usd) : null,
                LimitTokens = own.Tokens,
                ChangedBy = submission.Requester,
            };
            // The run's insertion fails for a duplicate, so this replaces only the budget of a run that retention has deleted.
            work.Execute(budgets.Write(budget));
            ids = ids.With(budget.Id);
        }
        return ids.Count == 0 ? null : string.Join(' ', ids);
    }

    /// <summary>Makes the votes of a ballot count toward the run that opens it.</summary>
    public void Opened(IUnitOfWork work, Guid ballotId, RunSaga run) =>
        work.Execute(
            new Statement(
                $"""
                INSERT INTO {chain} (run_id, origin_run_id, chain_id, kind, requester, streak, at)
                SELECT @ballot, @run, COALESCE((SELECT chain_id FROM {chain} WHERE run_id = @run), @run), 'ballot',
                  COALESCE((SELECT requester FROM {chain} WHERE run_id = @run), @requester), 0, {sql.Now}
                WHERE TRUE ON CONFLICT (run_id) DO NOTHING
                """,
                ("ballot", ballotId, ColumnKind.Uuid),
                ("run", run.CorrelationId, ColumnKind.Uuid),
                ("requester", run.Requester, ColumnKind.Text)
            )
        );

    private void Link(IUnitOfWork work, Guid runId, ChainOrigin origin, string kind, int streak) =>
        work.Execute(
            new Statement(
                $"""
                INSERT INTO {chain} (run_id, origin_run_id, chain_id, kind, requester, submitter, streak, at)
                VALUES (@run, @origin, @chain, @kind, @requester, @submitter, @streak, {sql.Now}) ON CONFLICT (run_id) DO NOTHING
                """,
                ("run", runId, ColumnKind.Uuid),
                ("origin", origin.RunId, ColumnKind.Uuid),
                ("chain", origin.ChainId, ColumnKind.Uuid),
                ("kind", kind, ColumnKind.Text),
                ("requester", origin.Requester, ColumnKind.Text),
                ("submitter", origin.AgentType, ColumnKind.Text),
                ("streak", streak, ColumnKind.Int32)
            )
        );

    /// <summary>Reads the step that submits the run. An origin that is not the sending team's own is ignored, so that no team spends another's budget.</summary>
    public async ValueTask<ChainOrigin?> OriginAsync(SubmitRun submission, RunDelivery delivery)
    {
        var (work, cause, team, token) = delivery;
        if ((submission.Parent?.RunId ?? submission.Origin?.RunId) is not { } runId)
            return null;
        var stepId = submission.Parent?.StepId ?? submission.Origin!.StepId;
        var journal = sql.Table("effect_journal");
        var onlyPaid = $"""
            EXISTS (SELECT 1 FROM {sql.Table("spend")} s WHERE s.run_id = @run AND s.state <> 'void')
              AND NOT EXISTS (SELECT 1 FROM {journal} j
              WHERE j.run_id = @run AND j.kind = '{JournalKind.Outcome}' AND j.class <> 'pure' AND j.status IN ('succeeded', 'accepted') AND j.effect_key <> @key)
            """;
        var found = await work.QueryAsync(
            new Statement(
                $"""
                SELECT COALESCE(c.chain_id, r.run_id), COALESCE(c.requester, r.requester), c.submitter, COALESCE(c.streak, 0), r.budgets, r.steps, r.plan, {onlyPaid},
                  r.priority, r.fairness_key
                FROM {sql.Table("whole_run")} r LEFT JOIN {chain} c ON c.run_id = r.run_id WHERE r.run_id = @run AND r.tenant = @tenant
                """,
                ("run", runId, ColumnKind.Uuid),
                ("tenant", cause.Tenant, ColumnKind.Text),
                ("key", submission.Origin?.EffectKey ?? "", ColumnKind.Text)
            ),
            row =>
            {
                var steps = JsonSerializer.Deserialize(row.GetString(5), RunJson.Default.ImmutableArrayStepState);
                if (steps.FirstOrDefault(one => one.Id == stepId) is not { Attempt: > 0 } step)
                    return null;
                var isCompensating =
                    step.Status
                    is StepStatus.Compensating
                        or StepStatus.CompensationWait
                        or StepStatus.Compensated
                        or StepStatus.CompensationFailed;
                var compensation =
                    isCompensating && step.CleanUp is null
                        ? RecentPlans.Read(row.GetString(6)).Steps.First(one => one.Id == stepId).Compensation
                        : null;
                return new ChainOrigin
                {
                    RunId = runId,
                    ChainId = sql.ReadGuid(row, 0),
                    Requester = row.GetString(1),
                    Submitter = row.IsDBNull(2) ? null : row.GetString(2),
                    Streak = row.GetInt32(3),
                    Budgets = row.IsDBNull(4) ? null : row.GetString(4),
                    AgentType = compensation?.AgentType ?? step.AgentType,
                    IsCompensating = isCompensating,
                    HasAnswers = steps.Any(one => one.Questions > 0),
                    OnlyPaidForModels = row.GetBoolean(7),
                    Priority = row.IsDBNull(8) ? null : row.GetString(8),
                    FairnessKey = row.IsDBNull(9) ? null : row.GetString(9),
                };
            },
            token
        );
        return found is [{ } origin] && (team is null || team.Types.Contains(origin.AgentType, StringComparer.Ordinal)) ? origin : null;
    }

    /// <summary>
    /// A chain with an enforcing budget is bounded already. A customer's budget does not count: nobody has sized it for this work, it starts again in each
    /// period, and a loop would use it up at the cost of the customer's other runs.
    /// </summary>
    public async ValueTask<bool> IsEnforcedAsync(List<string> ids, RunDelivery delivery) =>
        ids.FindAll(id => !Customer.IsBudget(id)) is [_, ..] own
        && (
            await delivery.Work.QueryAsync(
                new Statement(
                    $"SELECT 1 FROM {sql.Table("budget")} WHERE {sql.AnyOf("id", "@ids")} AND mode <> 'warn'",
                    ("ids", own.ToArray(), ColumnKind.Text)
                ),
                _ => 1,
                delivery.Token
            )
        ).Count > 0;
}
