using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>A progress report, with its position among those of its attempt.</summary>
internal sealed record ProgressReport(int? Percent, string? Note, long Sequence)
{
    public StepWait? Wait { get; private init; }
    public long? QueuedMs { get; init; }

    /// <summary>Returns the next report, which says why the attempt is suspended. It keeps the agent's last percentage.</summary>
    public ProgressReport Suspended(Wait wait, DateTimeOffset now, TimeSpan worked) =>
        new(Percent, Text.Bounded(wait.Note, 500), Sequence + 1)
        {
            Wait = new StepWait
            {
                Reason = wait.Reason,
                For = Text.Bounded(wait.For, 500),
                RemainingMs = wait.EndsAt is { } end ? Milliseconds(end - now) : null,
                WorkedMs = Milliseconds(worked),
            },
        };

    public static long Milliseconds(TimeSpan time) => Math.Clamp((long)time.TotalMilliseconds, 0, StepWait.MaxMs);

    public StepProgress Of(StepCommand command) =>
        new()
        {
            RunId = command.RunId,
            StepId = command.StepId,
            Attempt = command.Attempt,
            Percent = Percent,
            Note = Note,
            Sequence = Sequence,
            Wait = Wait,
            QueuedMs = QueuedMs,
        };
}

/// <summary>
/// Limits the progress reports of one claim to one a second. Of those that come sooner the newest waits, and is stored when the second is over or the attempt ends.
/// </summary>
/// <param name="epoch">The claim's epoch: a worker that resumes the attempt numbers its reports above those before.</param>
/// <param name="store">Stores a report.</param>
/// <param name="time">The clock.</param>
internal sealed class ProgressReports(long epoch, Func<ProgressReport, CancellationToken, Task> store, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ProgressReport newest = new(null, null, epoch << 32);

    /// <summary>The task that stores the waiting report after each interval; null while the next report may be stored at once.</summary>
    private Task? sending;

    public Task ReportAsync(int? percent, string? note, CancellationToken cancellationToken)
    {
        ProgressReport report;
        lock (gate)
        {
            if (closed.Task.IsCompleted)
            {
                return Task.CompletedTask;
            }

            newest = report = new(percent, note, newest.Sequence + 1);
            if (sending is not null)
            {
                return Task.CompletedTask;
            }

            // Later reports are stored without the agent's ambient state, such as its transaction.
            using var flow = ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow();
            var interval = Task.Delay(Interval, time, CancellationToken.None);
            sending = Task.Run(() => SendLaterAsync(report, interval), CancellationToken.None);
        }

        return store(report, cancellationToken);
    }

    /// <summary>Stores the report that waits, and drops all that come later.</summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            closed.TrySetResult();
            return sending ?? Task.CompletedTask;
        }
    }

    /// <inheritdoc cref="ProgressReport.Suspended"/>
    public ProgressReport Suspended(Wait wait, DateTimeOffset now, TimeSpan worked) =>
        Volatile.Read(ref newest).Suspended(wait, now, worked);

    /// <summary>Reports, before the agent starts, that the attempt has resumed and how long it was queued after its wait.</summary>
    public async Task ResumedAsync(TimeSpan queued) =>
        // A lost lease stops the attempt through its token.
        await store(newest with { QueuedMs = ProgressReport.Milliseconds(queued) }, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task SendLaterAsync(ProgressReport sent, Task interval)
    {
        while (true)
        {
            await Task.WhenAny(interval, closed.Task);
            lock (gate)
            {
                if (newest == sent)
                {
                    sending = null;
                    return;
                }

                sent = newest;
            }

            interval = Task.Delay(Interval, time, CancellationToken.None);
            // No caller awaits this report. A lost lease stops the attempt through its token.
            await store(sent, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
