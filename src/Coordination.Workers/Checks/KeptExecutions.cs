namespace Coordination.Workers;

/// <summary>
/// Finds what a replay loses, by comparing a resumed step with the execution that was suspended (decision 46):
/// 1. a suspended execution stays in memory, with everything that its functions have changed, and its attempt ends as in production;
/// 2. the next attempt replays and makes the remaining calls;
/// 3. when the step completes, each kept execution continues against the finished journal, and must make the same requests and return the same result.
/// </summary>
/// <param name="report">Takes a step, and the description of its difference.</param>
/// <param name="note">Takes the reason for which a check was skipped.</param>
internal sealed class KeptExecutions(Action<StepCommand, string> report, Action<string> note) : IDisposable
{
    /// <summary>A step with more suspensions keeps the first half and the latest half.</summary>
    private const int MaxPerStep = 64;
    private const int MaxOfAllSteps = 5_000;

    private readonly Lock gate = new();

    /// <summary>Oldest first.</summary>
    private readonly List<KeptExecution> kept = [];

    /// <summary>
    /// Whether a plain replay checks each step first. Without one, a difference may also come from a function of a later execution, which the kept one skips.
    /// </summary>
    public bool HasReplayCheck { get; init; } = true;

    /// <summary>Takes an execution whose <see cref="EffectSession.KeptBy"/> has completed.</summary>
    /// <param name="session">Its session.</param>
    /// <param name="end">Its result, or what it throws, once it has continued.</param>
    public async Task KeepAsync(EffectSession session, Task<StepResult?> end)
    {
        var execution = new KeptExecution(session, end);
        try
        {
            await session.DetachAsync();
        }
        catch
        {
            execution.Release();
            throw;
        }

        KeptExecution? dropped;
        lock (gate)
        {
            kept.Add(execution);
            var ofStep = kept.FindAll(one => one.Belongs(session));
            dropped = ofStep.Count > MaxPerStep ? ofStep[MaxPerStep / 2] : (kept.Count > MaxOfAllSteps ? kept[0] : null);
            kept.Remove(dropped!);
        }

        dropped?.Release();
    }

    /// <summary>Compares the kept executions of a step with the one that has completed it. A difference is reported, and marks the run.</summary>
    public async Task CompareAsync(EffectSession completed, StepResult result)
    {
        var executions = Of(completed);
        if (executions.Count == 0)
        {
            return;
        }

        var (command, records) = (completed.Settings.Command, await completed.Journal.LoadAsync(completed.Settings.Stop));
        var step = $"Step '{command.StepId}' (agent '{command.AgentType}', run {command.RunId})";
        var resumed = new ResumedStep([completed, .. executions.Select(one => one.Session)], records, result);
        var verdicts = new List<KeptExecution.Verdict>();
        try
        {
            // The newest goes first, because an older one may need a lock that it holds.
            foreach (var execution in Enumerable.Reverse(executions).TakeWhile(_ => !verdicts.Exists(one => one.HasTimedOut)))
            {
                verdicts.Add(await execution.ContinueAsync(resumed));
            }
        }
        finally
        {
            Release(completed);
        }

        if (verdicts.FindLast(one => one.Difference is not null) is { Difference: { } difference } first)
        {
            var suspects = HasReplayCheck
                ? first.Functions
                : executions.Select(one => one.Session).Append(completed).SelectMany(one => one.Scheduler.CalledFunctions);
            report(
                command,
                $"{step} behaves differently because it was resumed at {first.Interruption}.\n{difference}\n{SkippedFunctions.Advice(suspects)}"
            );
            completed.Warn($"The step behaves differently because it was resumed at {first.Interruption}.");
            await completed.FlushAsync();
        }
        else if (verdicts.Find(one => one.Obstacle is not null) is { } skipped)
        {
            note($"{step} was not compared with the execution that was suspended at {skipped.Interruption}: {skipped.Obstacle}.");
        }
    }

    /// <summary>Unwinds the executions of a step that has ended.</summary>
    public void Release(EffectSession ofStep)
    {
        var executions = Of(ofStep);
        lock (gate)
        {
            kept.RemoveAll(executions.Contains);
        }

        executions.ForEach(execution => execution.Release());
    }

    /// <summary>Unwinds the executions of all steps, because another one may be waiting for a lock that they hold. Returns whether there are any.</summary>
    public bool ReleaseBlocking()
    {
        List<KeptExecution> holding;
        lock (gate)
        {
            holding = kept.FindAll(execution => execution.IsWaiting);
        }

        if (holding.Count > 0)
        {
            // The caller holds the lock of its own scheduler.
            _ = Detached.Run(() =>
                Task.Run(() =>
                    holding.ForEach(one => one.Release("another execution has long awaited something outside its context, such as a lock"))
                )
            );
        }

        return holding.Count > 0;
    }

    public void Dispose()
    {
        KeptExecution[] all;
        lock (gate)
        {
            all = [.. kept];
            kept.Clear();
        }

        Array.ForEach(all, execution => execution.Release());
    }

    private List<KeptExecution> Of(EffectSession ofStep)
    {
        lock (gate)
        {
            return kept.FindAll(execution => execution.Belongs(ofStep));
        }
    }
}
