namespace Coordination.Workers;

/// <summary>Allows every retry, for tests of agents.</summary>
internal sealed class UnlimitedRetries : IRetryBudgets
{
    public void First(string backend) { }

    public void Recovered(string backend) { }

    public ValueTask<bool> TryTakeAsync(string backend, CancellationToken cancellationToken) => ValueTask.FromResult(true);
}
