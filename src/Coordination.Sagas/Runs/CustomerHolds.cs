using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Finds the deadline that a run needs in order to outlast a hold by its customer's budget: the default deadline, counted from the budget's next period.
/// The run moves its deadline when the hold begins, so no worker sees one that has passed, and then tells the run that awaits it. A deadline that a
/// plan names never moves.
/// </summary>
internal static class CustomerHolds
{
    public const string NoticeKind = "child-deadline";

    /// <summary>A call that exceeds the whole limit is held in every period. Only periods that begin within this time of a step's start count.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromDays(93);

    /// <summary>The message is no stored timer. The caller reads the deadline itself, because any sender could have sent the message.</summary>
    public static RunTimerDue Notice(RunParent caller) =>
        new()
        {
            RunId = caller.RunId,
            Kind = NoticeKind,
            Attempt = 0,
        };

    /// <summary>Returns null, and reads nothing, unless the message may concern such a hold.</summary>
    public static async ValueTask<DateTimeOffset?> DeadlineAsync(
        IRunMessage message,
        RunState run,
        string? budgets,
        RunLimits limits,
        RunDelivery delivery
    )
    {
        if (run is not { IsTerminal: false, Ending: null, Plan.DeadlineMs: null })
            return null;
        if (message is RunTimerDue { Kind: NoticeKind })
        {
            return await LatestAsync(
                $"""
                SELECT max(r.deadline_at) AS at FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
                WHERE c.parent_run_id = {run.RunId} AND r.parent_call IS NOT NULL AND r.ended_at IS NULL
                """
            );
        }
        if (budgets is null || MayBeHeld(message, run) is not { StartedAt: { } startedAt } step)
            return null;
        var ids = BudgetRules.Split(budgets).Where(Customer.IsBudget).ToList();
        if (ids.Count == 0)
            return null;
        return await LatestAsync(
                $"""
                SELECT max(b.period_end) AS at FROM coordination.budget_wait w JOIN coordination.budget b ON b.id = w.budget_id
                WHERE w.run_id = {run.RunId} AND w.step_id = {step.Id} AND b.id {ids:in} AND b.mode = 'hold' AND b.period_end <= {startedAt
                    + MaxWait}
                """
            ) + limits.DefaultDeadline;

        async ValueTask<DateTimeOffset?> LatestAsync(Sql query) =>
            (await delivery.Work.QueryAsync(query, row => row.TimeOrNull("at"), delivery.Token))[0];
    }

    /// <summary>A worker reports a held step. A held ballot is noticed when its run asks for it again.</summary>
    private static StepState? MayBeHeld(IRunMessage message, RunState run) =>
        message switch
        {
            StepProgress { Wait.Reason: WaitReason.Budget } progress => run.Find(progress.StepId),
            RunTimerDue { StepId: { } id } when run.Find(id) is { Status: StepStatus.BallotWait } step => step,
            _ => null,
        };
}
