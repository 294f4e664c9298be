namespace Coordination.Operations;

/// <summary>One worker's hold of an attempt, from its first sign of work to its last.</summary>
internal sealed record StepExecution(string StepId, bool Undo, int Attempt, long Epoch, DateTimeOffset From, DateTimeOffset To);

/// <summary>
/// Only the worker that ends an attempt reports its time, so a run's history counts the work before a crash as time in the queue. The journal shows that
/// work. Pure.
/// </summary>
internal static class InterruptedWork
{
    /// <summary>Returns a step's bars, with the executions that another has taken over cut out of its time in the queue.</summary>
    public static List<TimelineBar> Show(List<TimelineBar> bars, IEnumerable<StepExecution> executions)
    {
        var takeovers = executions
            .GroupBy(one => (one.Undo, one.Attempt))
            .SelectMany(attempt => attempt.OrderBy(one => one.Epoch).Zip(attempt.OrderBy(one => one.Epoch).Skip(1)))
            .ToList();
        var shown = new List<TimelineBar>();
        foreach (var (index, bar) in bars.Index())
        {
            var rest = bar;
            // An execution that was suspended is followed only after the end of this work.
            var end = bars.ElementAtOrDefault(index + 1)?.To ?? DateTimeOffset.MaxValue;
            foreach (var (lost, next) in bar.Kind == "queue" ? takeovers : [])
            {
                if (lost.Undo != bar.Undo || lost.To <= rest.From || lost.To > bar.To || next.From > end)
                    continue;
                var from = lost.From - rest.From < RunTimeline.ShortestQueue ? rest.From : lost.From;
                if (from > rest.From)
                    shown.Add(rest with { To = from, Outcome = "done" });
                shown.Add(
                    bar with
                    {
                        Kind = bar.Undo ? "undo" : "work",
                        From = from,
                        To = lost.To,
                        Outcome = "stopped",
                        Detail = "interrupted by a crash or a shutdown of its worker",
                    }
                );
                rest = bar with { From = lost.To };
            }
            shown.Add(rest);
        }
        return shown;
    }
}
