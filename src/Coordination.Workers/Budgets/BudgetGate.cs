using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// Charges a paid call to the budgets that cover it. A host replaces the charge with the outcome, or voids it if the call never began, so this gate holds nothing.
/// Votes and compensations are never refused, and count when they are settled.
/// </summary>
internal sealed class BudgetGate(
    StepClaim claim,
    KnownBudgets known,
    BudgetStore charges,
    IClaimRetries database,
    TimeProvider time,
    Func<double> jitter
) : ICallGate, IStepBudget
{
    /// <summary>How long a call waits in its slot if only the estimates of unsettled calls are in the way.</summary>
    private static readonly TimeSpan InSlot = TimeSpan.FromSeconds(5);

    public ModelPrice? PriceOf(PriceLookup model) => known.PriceOf(model);

    public Task<BudgetLeft> LeftAsync(CancellationToken cancellationToken) =>
        database.RetryAsync(() => charges.LeftAsync(claim, cancellationToken));

    /// <summary>Whether no budget of an agent type or a team limits the step.</summary>
    public async Task<bool> LacksPeriodicBudgetAsync(CancellationToken cancellationToken)
    {
        await RefreshAsync(force: false, cancellationToken);
        return !known.Covers(claim.Command.AgentType);
    }

    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.Model is null && call.Intent.Tool.MostCostUsd is null)
        {
            return GateVerdict.Admitted;
        }

        await RefreshAsync(force: false, cancellationToken);
        if (claim.Command is not ExecuteCommand command || !(command.Budgeted is true || known.Covers(command.AgentType)))
        {
            return GateVerdict.Admitted;
        }

        var (started, name) = (time.GetTimestamp(), call.Model is { } model ? model.Name ?? "unnamed" : call.Intent.Tool.Id);
        var (likely, most) = EstimateOf(call);
        while (
            await database.RetryAsync(() => charges.ChargeAsync(claim, call.Intent.Key, name, likely, most, cancellationToken))
                is { } refusal
        )
        {
            if (refusal.IsUnpriced)
            {
                // A price that is stored after this read wakes the step.
                await RefreshAsync(force: true, cancellationToken);
                if (((likely, most) = EstimateOf(call)).likely.Usd is not null)
                {
                    continue;
                }
            }

            // Suspects of a crash are resumed one at a time, and the next one's interrupted call may hold the reservation that this one waits for.
            if (refusal.Verdict != BudgetRules.Reserved || claim.Alone || time.GetElapsedTime(started) >= InSlot)
            {
                return VerdictOn(refusal, call, name);
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, call.Intent.Cancellation);
            await Task.Delay(TimeSpan.FromMilliseconds(200 + 300 * jitter()), time, either.Token);
        }

        Failpoint.Hit(Failpoints.Charged);
        return GateVerdict.Admitted;
    }

    private GateVerdict VerdictOn(ChargeRefusal refusal, PlannedCall call, string name)
    {
        var budget = refusal.Budget;
        if (refusal.Verdict == BudgetRules.Reserved)
        {
            var until = claim.ClaimedAt + time.GetElapsedTime(claim.AskedAt) + InSlot * (0.5 + jitter());
            return new GateVerdict.Suspend(new Wait.Backoff(until, $"calls in flight have reserved the rest of budget {budget.Id}"));
        }

        if (refusal.Fails)
        {
            var detail = refusal.IsUnpriced
                ? $"Budget {budget.Id} limits money, and model '{name}' has no price."
                : $"Budget {budget.Id} cannot pay for this call: {budget.Use()}.";
            return new GateVerdict.Refuse(
                new EffectFailure(call.Intent.Tool.Id, ReasonCode.BudgetExceeded, retryable: false, detail: detail)
                {
                    Key = call.Intent.Key,
                }
            );
        }

        return new GateVerdict.Suspend(
            new Held(
                refusal.IsUnpriced
                    ? $"a price of model '{name}', which budget {budget.Id} needs"
                    : $"a raise of budget {budget.Id} ({budget.Use()}){(budget.PeriodEnd is { } end ? $", or its next period at {end:u}" : "")}"
            )
        );
    }

    private (Estimate Likely, Estimate Most) EstimateOf(PlannedCall call)
    {
        if (call.Model is { } model)
        {
            return Estimates.Of(model.PromptBytes(), model.MaxOutputTokens, model.Price ?? PriceOf(model.Lookup));
        }

        var declared = new Estimate(Money.Micro(call.Intent.Tool.MostCostUsd!.Value), 0);
        return (declared, declared);
    }

    private Task<bool> RefreshAsync(bool force, CancellationToken cancellationToken) =>
        database.RetryAsync(async () =>
        {
            await known.EnsureAsync(force, cancellationToken);
            return true;
        });

    private sealed record Held(string Text) : Wait(WaitReason.Budget, Text);
}

/// <summary>Repeats a database call while the database is unavailable and the attempt holds its claim.</summary>
internal interface IClaimRetries
{
    Task<T> RetryAsync<T>(Func<Task<T>> call);
}
