using System.Diagnostics;

namespace Coordination.Faults.Sink;

/// <summary>One call, from its arrival to its answer. What it does goes to its end even when the caller is gone.</summary>
internal static class Sink
{
    /// <summary>
    /// A freeze can catch another step's request on its way out, and no fence can recall it. The agents declare a settle time that is shorter than the freeze,
    /// so the sink drops such a request. A call that a worker begins after its freeze is new, and takes effect.
    /// </summary>
    private static readonly TimeSpan OldestCall = TimeSpan.FromSeconds(4);

    public static async Task<SinkAnswer> ReceiveAsync(SinkLedger ledger, SinkCall call)
    {
        if (call is { Class: "probed" or "irreversible", Kill: null } && TimeProvider.System.GetUtcNow() - call.BegunAt > OldestCall)
        {
            Console.WriteLine($"dropped the late {call.Class} call of step {call.StepId} of run {call.RunId}");
            return new SinkAnswer(null);
        }

        var id = await ledger.ReceivedAsync(call);
        if (call.Kill == "before")
        {
            await EndAsync(call, "before");
            return new SinkAnswer(null);
        }

        var receipt = call.Class switch
        {
            "pure" => id,
            "idempotent" => await ledger.SetAsync(call),
            "keyed" => await ledger.DoOnceAsync(call),
            _ => await ledger.DoAsync(call),
        };
        if (call.Kill == "after")
        {
            await EndAsync(call, "after");
            return new SinkAnswer(null);
        }

        await ledger.AnsweredAsync(id);
        return new SinkAnswer(receipt);
    }

    private static async Task EndAsync(SinkCall call, string when)
    {
        File.AppendAllText(call.KillLog!, $"in the call, {when} its effect: kill {call.Process}\n");
        using var caller = Process.GetProcessById(call.Process);
        caller.Kill();
        // It is gone before anything is said.
        await Task.Delay(TimeSpan.FromMilliseconds(100));
    }
}
