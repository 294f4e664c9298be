namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>A caller with an execution context of its own. Notes when any thread enters that context.</summary>
internal sealed class Caller
{
    private readonly AsyncLocal<bool> isHere;
    private volatile bool isWatching;
    private volatile string? entrant;

    public Caller() =>
        isHere = new AsyncLocal<bool>(change =>
        {
            if (change.CurrentValue && isWatching)
                entrant ??= Environment.StackTrace;
        });

    public Task<T> RunAsync<T>(Func<Task<T>> call) =>
        Task.Run(() =>
        {
            isHere.Value = true;
            return call();
        });

    /// <summary>Repeats the work until a whole round runs without the caller's context: what the caller's own call began may still be ending.</summary>
    public async Task ShouldBeAbsentFromAsync(Func<Task> work)
    {
        isWatching = true;
        for (var round = 0; round < 5; round++)
        {
            entrant = null;
            await work();
            if (entrant is null)
                return;
        }

        Assert.Fail($"Shared work still runs in the execution context of a caller that has left:\n{entrant}");
    }
}
