using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Serialization;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor;

/// <summary>A run in time: a lane a step, and one more below for each step that is undone.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Timeline(DateTimeOffset From, DateTimeOffset To, DateTimeOffset Now, bool Ended, IReadOnlyList<TimelineLane> Lanes)
{
    /// <summary>The lanes that have model or tool calls.</summary>
    [JsonInclude]
    internal IReadOnlyList<LaneCalls>? Calls { get; init; }
}

/// <summary>A lane that has model or tool calls, and how many of their tries failed.</summary>
internal sealed record LaneCalls(string StepId, bool Undo, long Failed)
{
    /// <summary>Empty unless calls name the framework's agents that made them.</summary>
    public IReadOnlyList<AgentCalls> Agents { get; init; } = [];
}

/// <summary>The calls of one of a framework's agents. Those without an agent have no name.</summary>
internal sealed record AgentCalls(string? Name, IReadOnlyList<CallTime> Calls);

/// <summary>When a call ended, or when it began if it has no outcome, and whether one of its tries failed.</summary>
internal sealed record CallTime(DateTimeOffset At, long DurationMs, bool Failed);

/// <summary>
/// A step's lane. Critical: on the longest chain of steps, the one that decided how long the run took. TookMs: of what is over; Since: when what still goes on began.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimelineLane(
    string StepId,
    string AgentType,
    bool Undo,
    string Status,
    IReadOnlyList<TimelineBar> Bars,
    bool Critical,
    long TookMs,
    DateTimeOffset? Since
);

/// <summary>
/// A stretch of time. Kind <c>queue</c>: sent, and no worker had begun. To: null while it lasts. Attempt: of an undo, the how-manieth undo. Seq: the entry that began it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimelineBar(
    string Kind,
    DateTimeOffset From,
    DateTimeOffset? To,
    int? Attempt,
    string Outcome,
    int Seq,
    string? Detail,
    Guid? BallotId
)
{
    /// <summary>Of the lane that shows the undoing.</summary>
    public bool Undo { get; init; }

    /// <summary>Why the step was suspended, for a bar of the kind <c>suspended</c>.</summary>
    public string? Reason { get; init; }
}

/// <summary>Makes the timeline from plan and history. Pure.</summary>
internal static class RunTimeline
{
    /// <summary>Begins the detail of a clean-up's bars. The page labels the lane by it.</summary>
    private const string CleanUp = "clean-up";

    // A shorter way to a worker and back is no wait.
    public static readonly TimeSpan ShortestQueue = TimeSpan.FromMilliseconds(250);

    /// <param name="file">As it is, or was: then nothing of it is later than its last entry.</param>
    /// <param name="now">The database clock.</param>
    /// <param name="executions">Those of the attempts that have several.</param>
    public static Timeline Of(RunFile file, DateTimeOffset now, IEnumerable<StepExecution>? executions = null)
    {
        var run = RunAt.Of(file.Plan, file.History);
        var at = file.Moment is null ? now : file.LastAt;
        var end = run.EndedAt ?? at;
        var all = Bars(file, run.EndedAt);
        foreach (var ofStep in (executions ?? []).GroupBy(one => one.StepId).Where(step => all.ContainsKey(step.Key)))
            all[ofStep.Key] = InterruptedWork.Show(all[ofStep.Key], ofStep);
        var critical = Critical(file.Plan, all);
        var lanes = new List<TimelineLane>();
        var undo = new List<(int Seq, TimelineLane Lane)>();
        foreach (var step in file.Plan)
        {
            var status = run[step.StepId].Status;
            lanes.Add(Lane(step, undo: false, status, all[step.StepId], critical.Contains(step.StepId)));
            if (all[step.StepId].FirstOrDefault(bar => bar.Undo) is { } first)
                undo.Add((first.Seq, Lane(step, undo: true, status, all[step.StepId], critical: false)));
        }
        lanes.AddRange(undo.OrderBy(lane => lane.Seq).Select(lane => lane.Lane));
        return new Timeline(file.Run.AcceptedAt, end, at, run.EndedAt is not null, lanes);
    }

    private static TimelineLane Lane(PlanStepRow step, bool undo, string status, IEnumerable<TimelineBar> bars, bool critical)
    {
        TimelineBar[] own = [.. bars.Where(bar => bar.Undo == undo)];
        return new TimelineLane(
            step.StepId,
            undo && !own.Any(IsOfCleanUp) ? step.UndoneBy ?? step.AgentType : step.AgentType,
            undo,
            status,
            own,
            critical,
            Took(own),
            Since(own)
        );
    }

    private static bool IsOfCleanUp(TimelineBar bar) =>
        bar.Kind == "undo" && bar.Detail?.StartsWith(CleanUp, StringComparison.Ordinal) is true;

    /// <summary>The bars of every step. All that says how long a step took is counted from them.</summary>
    public static Dictionary<string, List<TimelineBar>> Bars(RunFile file, DateTimeOffset? ended)
    {
        var byStep = file.History.Where(entry => entry.StepId is not null).ToLookup(entry => entry.StepId!, StringComparer.Ordinal);
        var taken = file.Steps.ToDictionary(step => step.StepId, step => step.TakenAt, StringComparer.Ordinal);
        return file.Plan.ToDictionary(
            step => step.StepId,
            step =>
            {
                var bars = Bars(byStep[step.StepId], ended);
                if (bars is [.., { To: null, Kind: "work" or "undo" } open])
                    SplitOpen(
                        bars,
                        open,
                        file.Moment is null ? taken.GetValueOrDefault(step.StepId) : TakenAt(file, step.StepId, open),
                        file.Moment is null ? DateTimeOffset.MaxValue : file.LastAt
                    );
                return bars;
            },
            StringComparer.Ordinal
        );
    }

    /// <summary>When a worker began with what was under way at an earlier moment: its answer says it, which came later.</summary>
    private static DateTimeOffset? TakenAt(RunFile file, string stepId, TimelineBar open) =>
        file.Whole.FirstOrDefault(entry => entry.Seq > open.Seq && entry.StepId == stepId) is { } answer
            ? open.From + Waited(answer)
            : open.From;

    private static void SplitOpen(List<TimelineBar> bars, TimelineBar open, DateTimeOffset? takenAt, DateTimeOffset moment)
    {
        bars.RemoveAt(bars.Count - 1);
        if (takenAt is not { } taken || taken > moment)
            bars.Add(open with { Kind = "queue" });
        else
            bars.AddRange(Split(open, taken - open.From));
    }

    /// <summary>An attempt as its way to a worker, where that took long, and its work.</summary>
    private static IEnumerable<TimelineBar> Split(TimelineBar bar, TimeSpan waited)
    {
        if (waited < ShortestQueue)
            return [bar];
        var begun = bar.From + waited;
        if (bar.To is { } to && begun > to)
            begun = to;
        return [bar with { Kind = "queue", To = begun, Outcome = "done", Detail = null }, bar with { From = begun }];
    }

    /// <summary>How long the order was on its way, as the first entry about its answer has it.</summary>
    private static TimeSpan Waited(RunEvent entry) => Milliseconds(entry, "waitedMs");

    private static TimeSpan Milliseconds(RunEvent entry, string name) =>
        long.TryParse(entry.Detail.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var value)
            ? TimeSpan.FromMilliseconds(value)
            : TimeSpan.Zero;

    /// <summary>What is over of the work; of a step that only waited, of its waits.</summary>
    public static long Took(IReadOnlyList<TimelineBar> bars) =>
        (long)Counted(bars).Sum(bar => bar.To is { } to ? (to - bar.From).TotalMilliseconds : 0);

    /// <summary>Since when it works, or waits where it never worked; null when it does not.</summary>
    public static DateTimeOffset? Since(IReadOnlyList<TimelineBar> bars) => Counted(bars).LastOrDefault(bar => bar.To is null)?.From;

    private static IEnumerable<TimelineBar> Counted(IReadOnlyList<TimelineBar> bars) =>
        bars.Any(bar => bar.Kind is "work" or "undo") ? bars.Where(bar => bar.Kind is "work" or "undo") : bars;

    private static List<TimelineBar> Bars(IEnumerable<RunEvent> entries, DateTimeOffset? ended)
    {
        var bars = new List<TimelineBar>();
        var (undoing, undos) = (false, 0);
        string? label = null;
        void Close(RunEvent entry, string outcome, string? detail = null)
        {
            if (bars is not [.., { To: null } open])
                return;
            bars.RemoveAt(bars.Count - 1);
            var closed = open with { To = entry.At, Outcome = outcome, Detail = detail ?? open.Detail };
            bars.AddRange(open.Kind is "work" or "undo" ? Split(closed, Waited(entry)) : [closed]);
        }
        void Open(RunEvent entry, string kind, string? detail = null, Guid? ballot = null) =>
            bars.Add(
                new TimelineBar(kind, entry.At, null, kind == "undo" ? undos : entry.Attempt, "open", entry.Seq, detail, ballot)
                {
                    Undo = kind == "undo",
                }
            );
        foreach (var entry in entries)
        {
            var reason = entry.Detail.GetValueOrDefault("reason");
            switch (entry.Event)
            {
                case HistoryEvents.StepDispatched:
                    Close(entry, "done");
                    Open(entry, "work");
                    break;
                // A wait for locks comes before an attempt, which has its own entry.
                case HistoryEvents.StepSuspended when entry.Detail.TryGetValue("status", out var status):
                    Close(entry, "done");
                    Open(entry, "suspended", entry.Detail.GetValueOrDefault("for"));
                    bars[^1] = bars[^1] with { Reason = reason, Undo = status == StepStatusNames.CompensationWait, Attempt = null };
                    break;
                case HistoryEvents.StepResumed
                    when bars
                        is [
                            ..,
                            {
                                Kind: "suspended",
                                To: null,
                                Attempt: null,
                                Reason: Contracts.V1.WaitReason.Lock
                                    or Contracts.V1.WaitReason.StartTime
                                    or Contracts.V1.WaitReason.ConcurrencyLimit
                            },
                        ]:
                    Close(entry, "done");
                    break;
                case HistoryEvents.StepSuspended:
                    Close(entry, "done");
                    Open(entry, "suspended", entry.Detail.GetValueOrDefault("for"));
                    bars[^1] = bars[^1] with { Reason = reason, Undo = undoing, Attempt = undoing ? undos : entry.Attempt };
                    break;
                case HistoryEvents.StepResumed when bars is [.., { Kind: "suspended", To: null } wait]:
                    // The step was due before a worker resumed it, and that time is queue time.
                    var due = wait.From + Milliseconds(entry, "suspendedMs");
                    Close(entry with { At = due }, "done");
                    Open(entry with { At = due }, undoing ? "undo" : "work", label);
                    break;
                case HistoryEvents.StepCompleted:
                    Close(entry, "done");
                    break;
                case HistoryEvents.StepRetry:
                    Close(entry, "retried", reason);
                    Open(entry, "retry-wait", reason);
                    break;
                case HistoryEvents.StepFailed:
                    Close(entry, "failed", reason);
                    break;
                case HistoryEvents.StepStopped or HistoryEvents.StepSkipped:
                    Close(entry, "stopped", reason);
                    break;
                case HistoryEvents.QuestionAsked:
                    Close(entry, "done");
                    Open(entry, "question", entry.Detail.GetValueOrDefault("question"));
                    break;
                case HistoryEvents.QuestionAnswered:
                    Close(entry, "done", entry.Detail.TryGetValue("by", out var by) ? $"answered by {by}" : "the default answer applied");
                    break;
                case HistoryEvents.BallotOpened:
                    Open(
                        entry,
                        "ballot",
                        entry.Detail.GetValueOrDefault("policy"),
                        Guid.TryParse(entry.Detail.GetValueOrDefault("ballot"), out var ballot) ? ballot : null
                    );
                    break;
                case HistoryEvents.BallotDecided:
                    Close(entry, "done", entry.Detail.GetValueOrDefault("option") ?? entry.Detail.GetValueOrDefault("outcome"));
                    break;
                case HistoryEvents.StepCompensating or HistoryEvents.CleanUpStarted:
                    Close(entry, "done");
                    (undoing, undos, label) = (true, undos + 1, entry.Event == HistoryEvents.CleanUpStarted ? CleanUp : null);
                    Open(entry, "undo", label);
                    break;
                case HistoryEvents.CleanUpRetry or HistoryEvents.CleanUpFailed:
                    Close(entry, entry.Event == HistoryEvents.CleanUpRetry ? "retried" : "failed", $"{CleanUp}: {reason}");
                    break;
                case HistoryEvents.StepCompensated or HistoryEvents.CleanUpCompleted:
                    Close(entry, "done");
                    break;
                case HistoryEvents.CompensationRetry:
                    Close(entry, "retried", reason);
                    break;
                case HistoryEvents.CompensationFailed:
                    Close(entry, "failed", reason);
                    break;
            }
        }
        // Nothing lasts longer than the run.
        if (ended is { } end && bars is [.., { To: null } last] && last.From <= end)
            bars[^1] = last with { To = end, Outcome = undoing ? "failed" : "stopped" };
        return bars;
    }

    /// <summary>From the step that was done with last back over those it waited for, each time over the one that kept it longest. Undoing is no part of it.</summary>
    private static HashSet<string> Critical(IReadOnlyList<PlanStepRow> plan, Dictionary<string, List<TimelineBar>> bars)
    {
        var byId = plan.ToDictionary(step => step.StepId, StringComparer.Ordinal);
        TimelineBar? Last(string id) => bars[id].LastOrDefault(bar => !bar.Undo);
        DateTimeOffset End(PlanStepRow step) => Last(step.StepId)!.To ?? DateTimeOffset.MaxValue;
        var chain = new HashSet<string>(StringComparer.Ordinal);
        var last = plan.Where(step => Last(step.StepId) is not null).MaxBy(End);
        while (last is not null && chain.Add(last.StepId))
            last = last.DependsOn.Where(byId.ContainsKey).Select(id => byId[id]).Where(step => Last(step.StepId) is not null).MaxBy(End);
        return chain;
    }
}
