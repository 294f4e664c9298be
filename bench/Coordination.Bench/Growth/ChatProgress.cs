using System.Collections.Concurrent;
using Coordination.Workers;

namespace Coordination.Bench.Growth;

/// <summary>Tells the sender in memory that a chat is suspended, because a query would count as a statement.</summary>
internal sealed class ChatProgress
{
    /// <summary>The worker commits a suspension after the agent has seen it.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromMilliseconds(50);
    private readonly ConcurrentDictionary<(Guid Run, int Answered), TaskCompletionSource> suspensions = new();

    /// <summary>Receives the next message, and reports the suspension if there is none.</summary>
    public async Task<string> ReceiveAsync(AgentContext context, int answered, CancellationToken ct)
    {
        try
        {
            return (await context.ReceiveAsync<string>(Chat.MessageName, MeasuredRuns.MaxWait, ct))!.Payload;
        }
        catch
        {
            Suspension(context.RunId, answered).TrySetResult();
            throw;
        }
    }

    public async Task UntilSuspendedAsync(Guid run, int answered)
    {
        await Suspension(run, answered).Task.WaitAsync(TimeSpan.FromMinutes(1));
        await Task.Delay(CommitTime);
    }

    private TaskCompletionSource Suspension(Guid run, int answered) =>
        suspensions.GetOrAdd((run, answered), _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}
