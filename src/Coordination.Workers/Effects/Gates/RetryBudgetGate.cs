using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Limits the whole fleet's retries to a tenth of a backend's calls, which prevents a retry storm.</summary>
internal sealed class RetryBudgetGate(SessionSettings settings, StepFailures failures) : ICallGate
{
    private static readonly TimeSpan UntilBudget = TimeSpan.FromSeconds(10);

    public async ValueTask<EffectFailure?> RefusalAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        var backend = call.Intent.Tool.Backend;
        if (!call.IsRetry)
        {
            settings.Budgets.First(backend);
            return null;
        }

        return await settings.Budgets.TryTakeAsync(backend, cancellationToken)
            ? null
            : failures.Of(
                call.Intent,
                ReasonCode.RetryBudgetExhausted,
                retryable: true,
                UntilBudget * (1 + settings.Jitter()),
                $"'{backend}' fails for everybody: retries are limited to a tenth of the calls."
            );
    }
}
