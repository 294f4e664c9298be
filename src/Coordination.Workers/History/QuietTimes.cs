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

    private readonly ConcurrentDictionary<(Guid, string), (int Length, int WakeUps, TimeSpan Quiet)> steps = new();

    /// <inheritdoc cref="ReplaySettings.QuietTime"/>
    public TimeSpan Of(Guid runId, string stepId, int length) =>
        steps.TryGetValue((runId, stepId), out var last) && last.Length == length && last.WakeUps <= MaxWakeUps ? last.Quiet : Shortest;

    /// <inheritdoc cref="ReplaySettings.LateCall"/>
    public bool LateCall(Guid runId, string stepId, int length, TimeSpan quiet)
    {
        if (steps.Count >= MaxSteps)
        {
            steps.Clear();
        }

        var wakeUps = steps.TryGetValue((runId, stepId), out var last) && last.Length == length ? last.WakeUps + 1 : 1;
        steps[(runId, stepId)] = (length, wakeUps, (quiet * 2) + Margin);
        return wakeUps <= MaxWakeUps;
    }
}
