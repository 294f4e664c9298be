using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Coordination.Persistence;

/// <summary>
/// Claims and sends due rows: those left by a crash, rejected messages, timers, and rows that could not be sent at commit time. A claim moves
/// the due time ahead by one lease, so the claim of a dead instance simply expires.
/// </summary>
internal sealed class OutboxSweep(
    IOutboxStore store,
    OutboxDelivery delivery,
    LocalHandOver local,
    SenderCheck senders,
    OutboxOptions options,
    PersistenceMetrics metrics,
    TimeProvider clock
) : IDisposable
{
    private readonly Channel<long> leftBehind = Channel.CreateBounded<long>(100_000);
    private readonly SemaphoreSlim wake = new(0, 1);

    // Batches that still have unconfirmed messages.
    private readonly List<Task> slow = [];

    /// <summary>The longest time for which an unresponsive destination delays the rest of the sweep, including timers.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan FiguresInterval = TimeSpan.FromSeconds(5);
    private const int MaxSlow = 8;

    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(50);

    /// <summary>Makes a row that was not sent at commit time due without waiting for its grace period.</summary>
    public void LeaveBehind(long id) => leftBehind.Writer.TryWrite(id);

    public void TimerStored(TimeSpan delay)
    {
        if (delay < options.SweepInterval && wake.CurrentCount == 0)
        {
            try
            {
                wake.Release();
            }
            catch (SemaphoreFullException) { }
        }
    }

    public void Dispose() => wake.Dispose();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await SweepAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await Task.WhenAll(slow).ConfigureAwait(false);
        }
    }

    private async Task SweepAsync(CancellationToken cancellationToken)
    {
        var (figuresAt, figuresEvery) = (clock.GetTimestamp(), FiguresInterval);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await ReleaseLeftBehind(cancellationToken).ConfigureAwait(false);
            if (clock.GetElapsedTime(figuresAt) > figuresEvery)
            {
                figuresAt = clock.GetTimestamp();
                await delivery
                    .BestEffort(async () =>
                    {
                        var figures = await store.FiguresAsync(cancellationToken).ConfigureAwait(false);
                        metrics.Observe(figures);
                        // The statistics walk all dead rows.
                        figuresEvery = figures.Blocker is { SlowsOutbox: true } ? 6 * FiguresInterval : FiguresInterval;
                    })
                    .ConfigureAwait(false);
            }

            var takesMore = BrokerTakesMore();
            await SendHereAsync(takesMore ? Calm : PollInterval, cancellationToken).ConfigureAwait(false);
            if (!takesMore)
            {
                await PauseAsync(PollInterval, cancellationToken).ConfigureAwait(false);
                continue;
            }

            // Most of the time nothing is due: one small read instead of a transaction.
            var next = await delivery.Persistently(() => store.NextDueAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
            if (next <= TimeSpan.Zero)
            {
                var rows = await delivery
                    .Persistently(() => store.ClaimDueAsync(options.SweepBatch, options.Lease, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
                await SendAsync(rows, cancellationToken).ConfigureAwait(false);
                if (rows.Count == options.SweepBatch)
                {
                    continue;
                }

                // Any other due rows wait for an older row of their group or were postponed, so poll again after a short delay.
                next = Soon;
            }

            if (leftBehind.Reader.Count > 0)
            {
                continue;
            }

            await PauseAsync(next < options.SweepInterval ? next.Value : options.SweepInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Checks that the broker is connected and that not too many batches are unconfirmed.</summary>
    private bool BrokerTakesMore()
    {
        slow.RemoveAll(batch => batch.IsCompleted);
        return delivery.CheckBroker() && slow.Count < MaxSlow;
    }

    /// <summary>
    /// Delivers rows for local endpoints, which need no broker, even if another process postponed them because it has none. A run that is
    /// cancelled during a broker outage thus ends before its agents receive anything else. The slower this poll is, the less often it runs.
    /// </summary>
    private async Task SendHereAsync(TimeSpan every, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(lookedHere) < (rest > every ? rest : every) || local.Reachable is not { Count: > 0 } reachable)
        {
            return;
        }

        var begin = clock.GetTimestamp();
        var rows = await delivery
            .Persistently(() => store.ClaimDueForAsync(reachable, options.SweepBatch, options.Lease, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        await SendAsync(rows, cancellationToken).ConfigureAwait(false);
        lookedHere = clock.GetTimestamp();
        var took = clock.GetElapsedTime(begin, lookedHere);
        rest = took < LongestRest / 20 ? 20 * took : LongestRest;
    }

    private long lookedHere;
    private TimeSpan rest;
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The interval of the poll for local rows while the broker is responding.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1);

    /// <summary>Waits for a wake-up or a timeout on the injected clock. The semaphore's own timeout would use the system clock.</summary>
    private async Task PauseAsync(TimeSpan atMost, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(atMost, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        await wake.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task ReleaseLeftBehind(CancellationToken cancellationToken)
    {
        var ids = new List<long>();
        while (ids.Count < options.SweepBatch && leftBehind.Reader.TryRead(out var id))
        {
            ids.Add(id);
        }

        if (ids.Count > 0)
        {
            await delivery
                .BestEffort(() =>
                    store.PostponeAsync(
                        ids,
                        "The message could not be sent at commit time.",
                        TimeSpan.Zero,
                        counts: false,
                        cancellationToken
                    )
                )
                .ConfigureAwait(false);
        }
    }

    private async Task SendAsync(IReadOnlyList<OutboxRow> rows, CancellationToken cancellationToken)
    {
        var since = clock.GetTimestamp();
        var sent = new ConcurrentBag<long>();
        var sending = new List<Task>();
        foreach (
            var chain in rows.GroupBy(r =>
                r.Message is { Ordered: true, GroupId: { } group } ? group : new Guid((int)r.Id, (short)(r.Id >> 32), 0, new byte[8])
            )
        )
        {
            sending.Add(SendChainAsync([.. chain], since, sent, cancellationToken));
        }

        var all = Task.WhenAll(sending);
        if (!await EndsSoonAsync(all).ConfigureAwait(false))
        {
            slow.Add(RemoveAfterAsync(all, sent));
        }

        // Delete before the next claim, because remaining rows would block the later rows of their groups.
        await RemoveAsync(sent).ConfigureAwait(false);
    }

    private async Task<bool> EndsSoonAsync(Task sending)
    {
        using var late = new CancellationTokenSource(MaxWait, clock);
        await sending.WaitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return sending.IsCompleted;
    }

    private async Task RemoveAfterAsync(Task sending, ConcurrentBag<long> sent)
    {
        await sending.ConfigureAwait(false);
        await RemoveAsync(sent).ConfigureAwait(false);
    }

    private async Task RemoveAsync(ConcurrentBag<long> sent)
    {
        var gone = new List<long>();
        while (sent.TryTake(out var id))
        {
            gone.Add(id);
        }

        if (gone.Count > 0)
        {
            await delivery.RemoveNowAsync(gone).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a group's rows in sequence. After a failure, the remaining rows are postponed behind the failed one.</summary>
    private async Task SendChainAsync(
        IReadOnlyList<OutboxRow> chain,
        long since,
        ConcurrentBag<long> sent,
        CancellationToken cancellationToken
    )
    {
        for (var i = 0; i < chain.Count; i++)
        {
            var row = chain[i];
            if (clock.GetElapsedTime(since) > options.Lease / 2)
            {
                // The remaining rows would outlast their lease, and the sent ones are waiting to be deleted.
                await GoBackAsync(chain.Skip(i), "The broker was slow to confirm earlier messages of its group.", TimeSpan.Zero)
                    .ConfigureAwait(false);
                return;
            }

            if (delivery.Holds(row.Id))
            {
                // This instance is still delivering the row, and the claim has extended its lease. Later rows must not overtake it.
                await GoBackAsync(chain.Skip(i + 1), "Waits for an older message of its group.", options.RetryDelay).ConfigureAwait(false);
                return;
            }

            if (row.Writer is not null)
            {
                var (message, refusal) = await delivery
                    .Persistently(() => senders.OfRowAsync(row, cancellationToken).AsTask(), cancellationToken)
                    .ConfigureAwait(false);
                row = row with { Message = message };
                if (refusal is not null)
                {
                    await delivery.ParkAsync(row, refusal.Code, refusal.Message).ConfigureAwait(false);
                    continue;
                }
            }

            delivery.Hold(row.Id, ahead: false);
            var given = local.TryGive(row, cameBefore: true);
            if (given == HandOverAnswer.Taken)
            {
                continue;
            }

            // Without a broker, a message for a full endpoint can only wait.
            var wait = given == HandOverAnswer.Full && local.IsOnlyWay ? options.RetryDelay : delivery.MustWait(row.Message.Destination);
            if (wait is null && await delivery.DeliverAsync(row, since, sentAgain: true, cancellationToken).ConfigureAwait(false))
            {
                if (local.IsOnlyWay || OutboxDelivery.IsOwnTimer(row.Message))
                {
                    delivery.Sent(row);
                }
                else
                {
                    sent.Add(row.Id);
                }

                continue;
            }

            // DeliverAsync has already recorded the failure of a row that it tried to send.
            delivery.LetGo(row.Id);
            await GoBackAsync(
                    chain.Skip(wait is null ? i + 1 : i),
                    wait is null ? "Waits for an older message of its group." : "Its destination refuses messages at the moment.",
                    wait ?? options.RetryDelay
                )
                .ConfigureAwait(false);
            return;
        }
    }

    /// <summary>Postpones claimed rows, even during shutdown, because a leased row would block its group for all instances.</summary>
    private async Task GoBackAsync(IEnumerable<OutboxRow> rows, string why, TimeSpan delay)
    {
        if (rows.Select(row => row.Id).ToList() is { Count: > 0 } ids)
        {
            await delivery
                .BestEffort(() => store.PostponeAsync(ids, why, delay, counts: false, CancellationToken.None))
                .ConfigureAwait(false);
        }
    }
}
