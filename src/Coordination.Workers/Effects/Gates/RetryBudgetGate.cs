using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Limits the whole fleet's retries to a tenth of a backend's calls, which prevents a retry storm.</summary>
internal sealed class RetryBudgetGate(SessionSettings settings, StepFailures failures) : ICallGate
{
    private static readonly TimeSpan UntilBudget = TimeSpan.FromSeconds(10);

    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (!call.IsRetry)
        {
            settings.Budgets.First(call.Backend);
        }
        else if (!call.IsPaced && !await settings.Budgets.TryTakeAsync(call.Backend, cancellationToken))
        {
            var detail = $"'{call.Backend}' fails for everybody: retries are limited to a tenth of the calls.";
            var pause = UntilBudget * (1 + settings.Jitter());
            return new GateVerdict.Refuse(failures.Of(call.Intent, ReasonCode.RetryBudgetExhausted, retryable: true, pause, detail));
        }

        return new GateVerdict.Admit(end =>
        {
            if (end.HasSucceeded && call.Number > 1)
            {
                settings.Budgets.Recovered(call.Backend);
            }
        });
    }
}
