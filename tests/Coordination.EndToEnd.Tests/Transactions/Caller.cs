namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>A caller with an execution context of its own. Counts how often any thread enters that context.</summary>
internal sealed class Caller
{
    private readonly AsyncLocal<bool> isHere;
    private int entries;

    public Caller() =>
        isHere = new AsyncLocal<bool>(change =>
        {
            if (change.CurrentValue)
                Interlocked.Increment(ref entries);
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
        for (var round = 0; round < 5; round++)
        {
            Interlocked.Exchange(ref entries, 0);
            await work();
            if (Volatile.Read(ref entries) == 0)
                return;
        }

        Assert.Fail("Shared work still runs in the execution context of a caller that has left.");
    }
}
