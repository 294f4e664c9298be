using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The agent's durable sleeps. The journal records when each one ends, so a replay sleeps only for the rest.</summary>
internal sealed class Sleeps(StepJournal journal, Suspension suspension, long epoch, TimeProvider time)
{
    /// <summary>Resuming a step can take this long, so a shorter sleep keeps its slot.</summary>
    private static readonly TimeSpan InSlot = TimeSpan.FromSeconds(1);

    public async Task UntilAsync(DateTimeOffset end, CancellationToken stop, CancellationToken cancellationToken)
    {
        if (suspension.BlocksCaller && suspension.Signal is SuspendSignal { Wait.IsAwaited: true })
        {
            // A parallel wait was a moment faster, so this sleep is not recorded. The step resumes soon and starts it then, or its timeout would be lost.
            var soon = journal.Now + Backoff.After((int)Math.Min(epoch - 1, 30), InSlot, Wait.MaxUnwoken);
            suspension.Raise(new SuspendSignal(new Sleep(end) { EndsAt = soon < end ? soon : end }));
        }

        suspension.ThrowIfRaised();
        if (end - journal.Now is { Ticks: > 0 } left)
        {
            using var decided = CancellationTokenSource.CreateLinkedTokenSource(stop, cancellationToken);
            // Calls in parallel branches keep the attempt running, and the sleep may end meanwhile.
            var over = Task.Delay(left < Wait.MaxUnwoken ? left : Timeout.InfiniteTimeSpan, time, decided.Token);
            var first = await Task.WhenAny(
                over,
                suspension.IdleAsync(new Sleep(end), left <= InSlot ? InSlot * 2 : TimeSpan.Zero, decided.Token)
            );
            await first;
            await decided.CancelAsync();
            if (first != over && journal.Now < end)
            {
                throw suspension.Raise(new SuspendSignal(new Sleep(end)));
            }
        }

        suspension.Activity.WaitEnded();
    }

    private sealed record Sleep(DateTimeOffset Until) : Wait.Timed(WaitReason.Sleep, $"the end of its sleep at {Until:u}", Until)
    {
        public override bool IsAwaited => true;
    }
}
