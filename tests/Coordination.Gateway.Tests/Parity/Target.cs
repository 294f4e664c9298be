using System.Collections.Concurrent;

namespace Coordination.Gateway.Tests.Parity;

/// <summary>The outside systems of one case. They act once for each key, and keep the order of their acts.</summary>
internal sealed class Target : IDisposable
{
    private readonly Outside outside;
    private readonly ConcurrentQueue<(string Act, string Key)> acts = new();
    private int calls;

    public Target() => outside = new Outside(AnswerAsync);

    public int Port => outside.Port;

    public string[] Acts => [.. acts.Distinct().Select(one => one.Act)];

    /// <summary>The number of calls, with repeated ones.</summary>
    public int Calls => calls;

    /// <summary>For some acts, the answer <c>refused</c>, or <c>lost</c> after the act has happened.</summary>
    public ConcurrentDictionary<string, string> Faults { get; } = new();

    /// <summary>Is called with the number of each call, after it has acted and before it is answered.</summary>
    public Func<int, Task> BeforeAnswer { get; set; } = _ => Task.CompletedTask;

    public void Dispose() => outside.Dispose();

    private async Task<string?> AnswerAsync(string[] request)
    {
        var act = $"{request[0]} {request[1]}";
        var fault = Faults.GetValueOrDefault(act);
        if (fault != "refused")
            acts.Enqueue((act, request[2]));
        await BeforeAnswer(Interlocked.Increment(ref calls));
        return fault ?? $"receipt-{request[1]}";
    }
}
