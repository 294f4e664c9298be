using System.Text.Json;
using Coordination.Gateway;
using Coordination.Workers;

namespace Coordination.Host.TestMode;

/// <summary>Ends an attempt as its worker's death would, at the calls that a test has chosen.</summary>
internal sealed class ScriptedCrashes(IServiceProvider services) : ICallInterceptor
{
    private readonly List<(string Tool, bool IsAfter)> pending = [];

    /// <summary>Names the crashes that have not happened, because a misspelt name would let a test pass without one.</summary>
    public string? Unreached
    {
        get
        {
            lock (pending)
                return pending is []
                    ? null
                    : $"No call has reached the crash at {string.Join(", ", pending.Select(one => $"'{one.Tool}'"))}.";
        }
    }

    public void Add(JsonElement crash)
    {
        var isAfter = crash.Text("when") switch
        {
            "before" => false,
            "after" => true,
            _ => throw JsonMembers.Invalid("when", "before or after"),
        };
        lock (pending)
            pending.Add((crash.Text("name"), isAfter));
    }

    public async Task<JsonElement> CallAsync(string tool, AgentContext context, Func<Task<JsonElement>> call)
    {
        await CrashIfChosenAsync((tool, IsAfter: false), context);
        var calling = call();
        // A failure is an outcome too, which the crash keeps from being recorded.
        await ((Task)calling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await CrashIfChosenAsync((tool, IsAfter: true), context);
        return await calling;
    }

    private async Task CrashIfChosenAsync((string Tool, bool IsAfter) point, AgentContext context)
    {
        lock (pending)
        {
            if (!pending.Remove(point))
                return;
        }

        var command = context.Session.Settings.Command;
        var attempt = services.GetRequiredService<RunningAttempts>().All.First(one => ReferenceEquals(one.Claim.Command, command));
        attempt.Crash();
        await services.GetRequiredService<ClaimStore>().ExpireAsync(attempt.Claim, CancellationToken.None);
        throw new OperationCanceledException(attempt.Stopped);
    }
}
