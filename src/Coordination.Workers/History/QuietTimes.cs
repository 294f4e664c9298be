using System.Collections.Concurrent;

namespace Coordination.Workers;

/// <summary>
/// Remembers the steps that this process suspended while they were still working outside the context, and gives their next execution more time. Unwinding can
/// cause late calls too, by releasing a semaphore, so a step that makes no progress is woken only a few times.
/// </summary>
internal sealed class QuietTimes
{
    public static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(20);

    private const int MaxWakeUps = 3;
    private const int MaxSteps = 10_000;
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<(Guid, string), (int Progress, int WakeUps, TimeSpan Quiet)> steps = new();

    /// <inheritdoc cref="ReplaySettings.QuietTime"/>
    /// <remarks>A step of an earlier release stores no history, so each of its executions begins with less progress than the last one reached.</remarks>
    public TimeSpan Of(Guid runId, string stepId, int progress) =>
        steps.TryGetValue((runId, stepId), out var last) && last.Progress >= progress && last.WakeUps <= MaxWakeUps ? last.Quiet : Shortest;

    /// <inheritdoc cref="ReplaySettings.LateCall"/>
    public bool LateCall(Guid runId, string stepId, int progress, TimeSpan quiet)
    {
        if (steps.Count >= MaxSteps)
        {
            steps.Clear();
        }

        var wakeUps = steps.TryGetValue((runId, stepId), out var last) && last.Progress == progress ? last.WakeUps + 1 : 1;
        // A call directly after the suspension comes from the unwinding, and must not double the time at every later wait.
        quiet -= wakeUps == 1 && quiet > last.Quiet && quiet - last.Quiet < Margin ? last.Quiet : TimeSpan.Zero;
        steps[(runId, stepId)] = (progress, wakeUps, (quiet * 2) + Margin);
        return wakeUps <= MaxWakeUps;
    }
}
