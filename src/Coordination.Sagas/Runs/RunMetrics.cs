using System.Diagnostics.Metrics;
using System.Globalization;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Metrics of the runs that this process handles, on the meter <c>Coordination</c>.</summary>
internal sealed class RunMetrics : IDisposable
{
    private readonly Meter meter = new(PersistenceMetrics.Name);
    private readonly Counter<long> started;
    private readonly Counter<long> ended;
    private readonly Counter<long> refused;
    private readonly Counter<long> stale;
    private readonly Counter<long> retries;
    private readonly UpDownCounter<long> active;
    private readonly Histogram<double> duration;
    private readonly Histogram<double> stepDuration;
    private readonly Histogram<double> waited;
    private readonly Histogram<double> worked;
    private readonly Histogram<double> suspended;
    private readonly Histogram<double> lockWaited;
    private readonly Histogram<double> lockHeld;
    private readonly Counter<long> lockRevoked;
    private readonly Counter<long> recordsWritten;

    public RunMetrics()
    {
        started = meter.CreateCounter<long>("coordination.runs.started", "{run}", "Runs accepted");
        ended = meter.CreateCounter<long>("coordination.runs.ended", "{run}", "Runs that reached their end, by status");
        refused = meter.CreateCounter<long>("coordination.runs.refused", "{run}", "Submissions refused, by reason");
        stale = meter.CreateCounter<long>(
            "coordination.runs.stale",
            "{message}",
            "Messages that came too late for their run, by type and reason"
        );
        retries = meter.CreateCounter<long>("coordination.steps.retries", "{attempt}", "Attempts after the first, by agent type");
        active = meter.CreateUpDownCounter<long>("coordination.runs.active", "{run}", "Runs started minus runs ended by this process");
        duration = meter.CreateDuration("coordination.runs.duration", "Time from acceptance to the end, by status");
        stepDuration = meter.CreateDuration(
            "coordination.steps.duration",
            "Time from a step's first dispatch to its end, by agent type and status"
        );
        waited = meter.CreateDuration("coordination.steps.waited", "Time an attempt spent in transit and in queues, by agent type");
        suspended = meter.CreateDuration(
            "coordination.steps.suspended",
            "Time a step spent waiting for something other than a slot, by agent type and reason"
        );
        worked = meter.CreateDuration("coordination.steps.worked", "Time an attempt spent in a worker, by agent type");
        lockWaited = meter.CreateDuration("coordination.locks.waited", "Time from a request for locks to its grant");
        lockHeld = meter.CreateDuration("coordination.locks.held", "Time from a grant of locks to their release");
        lockRevoked = meter.CreateCounter<long>(
            "coordination.locks.revoked",
            "{hold}",
            "Holds ended by force, by cause: limit or operator"
        );
        recordsWritten = meter.CreateCounter<long>(
            "coordination.records.written",
            "{version}",
            "Versions of shared records that steps wrote"
        );
    }

    /// <summary>Counts the events of locks and shared records in a committed decision.</summary>
    public void Locks(IEnumerable<HistoryEntry> entries)
    {
        foreach (var (_, type, _, _, data) in entries)
        {
            if (type == HistoryEvents.LockGranted)
                lockWaited.Record(Seconds(data["lockWaitMs"]));
            else if (type == HistoryEvents.LockReleased)
                lockHeld.Record(Seconds(data["heldMs"]));
            else if (type == HistoryEvents.LockRevoked)
                lockRevoked.Add(1, Tag("cause", data.ContainsKey("by") ? "operator" : "limit"));
            else if (type == HistoryEvents.RecordWritten)
                recordsWritten.Add(1);
        }

        static double Seconds(string milliseconds) => long.Parse(milliseconds, CultureInfo.InvariantCulture) / 1_000.0;
    }

    public void Started(RunState run)
    {
        started.Add(1);
        active.Add(1);
        if (run.IsTerminal)
            Ended(run);
    }

    public void Refused(string reason) => refused.Add(1, Tag("reason", reason));

    public void Stale(string type, string reason) => stale.Add(1, Tag("type", type), Tag("reason", reason));

    /// <summary>Counts what a committed decision changed.</summary>
    public void Moved(RunState? before, RunState after)
    {
        if (before is null)
            return;
        for (var i = 0; i < after.Steps.Length; i++)
        {
            var (was, step) = (before.Steps[i], after.Steps[i]);
            if (step.Status == StepStatus.Dispatched && step.Attempt > was.Attempt && was.Status == StepStatus.RetryWait)
                retries.Add(1, Tag("agent_type", step.AgentType));
            if (step.WorkedMs > was.WorkedMs || (was.WorkedMs is null && step.WorkedMs is not null))
            {
                waited.Record(((step.WaitedMs ?? 0) - (was.WaitedMs ?? 0)) / 1_000.0, Tag("agent_type", step.AgentType));
                worked.Record(((step.WorkedMs ?? 0) - (was.WorkedMs ?? 0)) / 1_000.0, Tag("agent_type", step.AgentType));
            }
            if (FinishedWait(was, step) is var (reason, lasted))
                suspended.Record(lasted.TotalSeconds, Tag("agent_type", step.AgentType), Tag("reason", reason));
            if (step.StartedAt is { } start && was.EndedAt is null && step.EndedAt is { } end)
                stepDuration.Record(
                    (end - start).TotalSeconds,
                    Tag("agent_type", step.AgentType),
                    Tag("status", RunJson.NameOf(step.Status))
                );
        }
        if (after.IsTerminal && !before.IsTerminal)
            Ended(after);
    }

    private static (string Reason, TimeSpan Lasted)? FinishedWait(StepState was, StepState step) =>
        was switch
        {
            { Wait: { } wait } when step.SuspendedMs != was.SuspendedMs => (
                wait.Reason,
                TimeSpan.FromMilliseconds((step.SuspendedMs ?? 0) - (was.SuspendedMs ?? 0))
            ),
            { Status: StepStatus.RetryWait or StepStatus.CompensationWait or StepStatus.InputWait, AccountedUntil: { } since }
                when step.Attempt > was.Attempt && since >= was.SentAt => (
                was.Status == StepStatus.InputWait ? "human-input" : WaitReason.Backoff,
                step.SentAt!.Value - since
            ),
            _ => null,
        };

    public void Dispose() => meter.Dispose();

    private void Ended(RunState run)
    {
        var status = Tag("status", RunJson.NameOf(run.Status));
        active.Add(-1);
        ended.Add(1, status);
        duration.Record((run.EndedAt!.Value - run.StartedAt).TotalSeconds, status);
    }

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
