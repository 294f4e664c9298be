using System.ComponentModel;
using MassTransit;
using MassTransit.Middleware;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Persistence;

/// <summary>Marks the outbox filter as ours.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CoordinationOutbox;

/// <summary>
/// Handles each message in one unit of work. An exception at any point leaves no changes behind.
/// 1. A first delivery goes straight to the handler, and the inbox insert at commit detects a duplicate. A redelivery checks the
///    inbox first. After repeated conflicts, the message gets a separate transaction with row locks.
/// 2. The handler runs and adds its writes and messages.
/// 3. Everything commits in one round trip, grouped with concurrent commits. The messages are sent afterwards.
/// 4. For a duplicate, nothing is committed; the message is acknowledged and counted.
/// </summary>
internal sealed class UnitOfWorkFilter(IUnitOfWorkFactory units, IServiceProvider services, PersistenceMetrics metrics)
    : IOutboxContextFactory<CoordinationOutbox>
{
    public async Task Send<T>(ConsumeContext<T> context, OutboxConsumeOptions options, IPipe<OutboxConsumeContext<T>> next)
        where T : class
    {
        var messageId =
            context.GetOriginalMessageId()
            ?? throw new MessageException(typeof(T), "The message has no id: it cannot be handled exactly once.");
        var arrival = Arrival.Of(context.ReceiveContext);
        if (arrival.Early is not null && options is UnitOfWorkOptions { IsShared: true })
        {
            // With several consumers, the first to join would consume the message alone. All of them receive it after the sender's commit instead.
            return;
        }

        // If several consumers share a handed-over message, its row is deleted after the last one, not by the first commit.
        var isShared = options is UnitOfWorkOptions { IsShared: true } && arrival.HandedOver is not null;
        var key = new InboxKey(options.ConsumerId, messageId)
        {
            Endpoint = isShared ? null : arrival.Endpoint,
            HandedOver = isShared ? null : arrival.HandedOver,
            Early = arrival.Early,
        };
        var attempt = context.GetRetryAttempt();
        var alone = attempt > OptimisticRetries;
        Failpoint.Hit(Failpoints.Delivered);

        try
        {
            await using var work = units.Create(key, alone);
            context.AddOrUpdatePayload<IUnitOfWork>(() => work, _ => work);
            try
            {
                var asks =
                    alone
                    || (arrival.CameBefore && attempt == 0 && await IsHandledAsync(key, context.CancellationToken).ConfigureAwait(false));
                if (!asks || await work.BeginAsync(context.CancellationToken).ConfigureAwait(false))
                {
                    Failpoint.Hit(Failpoints.InboxWritten);
                    await next.Send(new UnitOfWorkConsumeContext<T>(context, options, services, work, messageId)).ConfigureAwait(false);
                }
            }
            catch (DuplicateMessageException) { }
            catch (Exception) when (!alone && arrival.Early is null)
            {
                // A duplicate may fail because the state has moved on. That is not a failure of the message.
                await work.DisposeAsync().ConfigureAwait(false);
                if (!await IsHandledAsync(key, context.CancellationToken).ConfigureAwait(false))
                {
                    throw;
                }

                await DuplicateAsync(context, arrival).ConfigureAwait(false);
                return;
            }

#if PLANTED_BUGS
            if (Failpoint.IsBroken(PlantedBugs.AckBeforeCommit) && arrival is Delivery delivery)
            {
                await delivery.Complete().ConfigureAwait(false);
                // Wait, so that the acknowledgement reaches the broker and a kill catches several messages in this state.
                await Task.Delay(TimeSpan.FromMilliseconds(250)).ConfigureAwait(false);
                Failpoint.Hit(Failpoints.BeforeCommit);
            }
#endif

            await work.CommitAsync(context.CancellationToken).ConfigureAwait(false);
            Failpoint.Hit(Failpoints.Committed);
            if (!isShared)
            {
                arrival.Settled();
            }

            if (work.IsDuplicate)
            {
                await DuplicateAsync(context, arrival).ConfigureAwait(false);
            }

            Failpoint.Hit(Failpoints.BeforeAcknowledgement);
        }
        catch (Exception error) when (arrival.Early is not null && error is not OutOfMemoryException)
        {
            // Nothing was committed, and the message is delivered again after its sender's commit.
        }
        catch (Exception e)
            when (FailureNotes.Note(context.ReceiveContext, e, () => services.GetService<TimeProvider>() ?? TimeProvider.System))
        {
            // The exception filter records the failure for a possible dead letter, and the exception propagates.
            throw;
        }
    }

    /// <summary>
    /// The number of retries that read without locks and use group commit; these do not conflict within one process. Later retries lock the rows
    /// they read, so that they succeed despite other processes.
    /// </summary>
    private const int OptimisticRetries = 2;

    private async Task<bool> IsHandledAsync(InboxKey key, CancellationToken cancellationToken)
    {
        await using var check = units.Create(key, alone: true);
        return !await check.BeginAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task DuplicateAsync<T>(ConsumeContext<T> context, Arrival arrival)
        where T : class
    {
        metrics.Duplicate(arrival.Endpoint);
        await context.NotifyConsumed(TimeSpan.Zero, "duplicate").ConfigureAwait(false);
    }

    public void Probe(ProbeContext context) => context.CreateFilterScope("coordinationUnitOfWork");
}
