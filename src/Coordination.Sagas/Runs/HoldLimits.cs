using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>What becomes of a hold at its limit. By default it ends.</summary>
/// <param name="RenewedUntil">The new limit, if the hold continues.</param>
/// <param name="IsHeldByBudget">Whether a budget has held work under the lock since the limit started.</param>
internal readonly record struct HoldVerdict(DateTimeOffset? RenewedUntil, bool IsHeldByBudget);

/// <summary>
/// Starts a hold limit again if a budget has held work under the lock during it, and no other run waits for the lock. The holder thus has a whole limit after the budget
/// is raised, and a later waiter waits for at most one. An inherited hold gets the verdict of its owner, whichever timer fires first.
/// </summary>
internal static class HoldLimits
{
    public static async ValueTask<HoldVerdict> CheckAsync(
        IUnitOfWork work,
        string tenant,
        LockHold hold,
        RunContext known,
        CancellationToken cancellationToken
    )
    {
        if (await OwnerAsync(work, tenant, hold, cancellationToken) is not [{ Hold: { } owned } owner])
            return default;
        if (owned.EndsAt > hold.EndsAt && owned.EndsAt > known.Now)
            return new HoldVerdict(owned.EndsAt, IsHeldByBudget: false);
        var since = owned.RenewedAt ?? owned.GrantedAt;
        var covered = owner.Steps.Concat((await StepsBelowAsync(work, owner, cancellationToken)).SelectMany(steps => steps));
        if (!covered.Any(step => step.Wait?.Reason == WaitReason.Budget || step.BudgetHeldUntil > since))
            return default;
        var limit = owner.HoldMs is { } ms ? TimeSpan.FromMilliseconds(ms) : known.Limits.DefaultHold;
        return new HoldVerdict(owner.HasWaiter ? null : known.Now + limit, IsHeldByBudget: true);
    }

    private static async ValueTask<IReadOnlyList<Owner>> OwnerAsync(
        IUnitOfWork work,
        string tenant,
        LockHold hold,
        CancellationToken cancellationToken
    )
    {
        // Requests below the holder do not wait for it.
        Sql waiters = $"""
            SELECT 1 FROM coordination.lock_request w
            WHERE w.tenant = {tenant} AND w.name {hold.Names:in} AND w.granted_at IS NULL AND w.run_id <> h.run_id
            """;
        return await work.QueryAsync(
            $"""
            SELECT h.run_id, h.step_id, r.plan, r.steps, r.locks, EXISTS ({waiters} AND w.scope = '')
              OR EXISTS ({waiters} AND w.scope <> '' AND substr(w.scope, 1, length(h.path)) <> h.path) AS has_waiter
            FROM coordination.lock_request h JOIN coordination.whole_run r ON r.run_id = h.run_id
            WHERE h.tenant = {tenant} AND h.name = {hold.Names.FirstOrDefault()} AND h.granted_at IS NOT NULL AND h.closed_until IS NULL
              AND h.path = {hold.Path} AND h.scope <> h.path
            """,
            ReadOwner,
            cancellationToken
        );
    }

    private static Owner ReadOwner(Row row)
    {
        var (runId, stepId, steps, hasWaiter) = (row.Id("run_id"), row.Text("step_id"), ReadSteps(row), row.Bool("has_waiter"));
        var plan = JsonSerializer.Deserialize(row.Text("plan"), RunJson.Default.RunPlan)!;
        return steps.FirstOrDefault(step => step.Id == stepId) is { } holder
            ? new Owner(runId, stepId, holder.Locks, plan.Steps.FirstOrDefault(step => step.Id == stepId)?.HoldMs, [holder], hasWaiter)
            : new Owner(
                runId,
                stepId,
                JsonSerializer.Deserialize(row.Text("locks"), RunJson.Default.RunLocks)!.Hold,
                plan.HoldMs,
                steps,
                hasWaiter
            );
    }

    /// <summary>Reads the steps of the child runs that the owner has called, and of their descendants.</summary>
    private static async ValueTask<IReadOnlyList<ImmutableArray<StepState>>> StepsBelowAsync(
        IUnitOfWork work,
        Owner owner,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            $"""
            WITH RECURSIVE below (run_id) AS (
              SELECT r.run_id FROM coordination.run_child c JOIN coordination.whole_run r ON r.run_id = c.run_id
                WHERE c.parent_run_id = {owner.RunId} AND r.parent_call IS NOT NULL AND ({owner.StepId} = '' OR r.parent_step_id = {owner.StepId})
              UNION ALL
              SELECT r.run_id FROM below b JOIN coordination.run_child c ON c.parent_run_id = b.run_id
                JOIN coordination.whole_run r ON r.run_id = c.run_id WHERE r.parent_call IS NOT NULL)
            SELECT r.steps FROM below b JOIN coordination.whole_run r ON r.run_id = b.run_id
            """,
            ReadSteps,
            cancellationToken
        );

    private static ImmutableArray<StepState> ReadSteps(Row row) =>
        JsonSerializer.Deserialize(row.Text("steps"), RunJson.Default.ImmutableArrayStepState);

    /// <summary>The step or run that was granted a hold, with the steps of its run that the hold covers.</summary>
    private sealed record Owner(Guid RunId, string StepId, LockHold? Hold, long? HoldMs, ImmutableArray<StepState> Steps, bool HasWaiter);
}
