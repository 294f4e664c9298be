using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The agent's durable sleeps. The journal records when each one ends, so a replay sleeps only for the rest.</summary>
internal sealed class Sleeps(StepJournal journal, Suspension suspension, TimeProvider time)
{
    /// <summary>Resuming a step can take this long, so a shorter sleep keeps its slot.</summary>
    private static readonly TimeSpan InSlot = TimeSpan.FromSeconds(1);

    public async Task<DateTimeOffset> UntilAsync(DateTimeOffset end, CancellationToken stop, CancellationToken cancellationToken)
    {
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

        return end;
    }

    private sealed record Sleep(DateTimeOffset Until) : Wait.Timed(WaitReason.Sleep, $"the end of its sleep at {Until:u}", Until)
    {
        public override bool IsAwaited => true;
    }
}
