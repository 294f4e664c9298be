using System.Collections.Concurrent;
using Coordination.Contracts;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Handles the messages that have arrived together in one unit of work, without MassTransit's pipeline:
/// 1. the guard checks each message;
/// 2. one query finds duplicates among resent messages, and one reads the rows that the handler needs;
/// 3. the handler decides on each message, and adds its writes to the batch;
/// 4. one commit stores everything. Then the outgoing messages are sent, and the incoming ones acknowledged.
/// The loop has no error handling of its own. A message that is a duplicate, needs a transaction or makes its handler throw goes to the pipeline,
/// and so do all messages of a batch whose read or commit fails. There, a bad message fails alone.
/// </summary>
internal sealed class BatchLoop(IBatchHandler handler, Guard guard, BusObservers observers, PostgresStore store, PersistenceMetrics metrics)
{
    private readonly ConcurrentDictionary<Type, Guid> consumerIds = new();

    /// <summary>False while the application needs every message to pass through the pipeline.</summary>
    public bool IsOn => observers.AreAbsent;

    public bool Takes(Delivery delivery) => delivery.BatchContract is { } contract && handler.Takes(contract);

    /// <summary>Handles a batch. It never throws.</summary>
    /// <param name="batch">The messages, in their order of arrival.</param>
    /// <param name="toPipeline">Starts messages in the pipeline.</param>
    /// <param name="end">Ends a message that is handled or parked or, with an error, that its source must deliver again.</param>
    public async Task RunAsync(
        IReadOnlyList<ReceiveContext> batch,
        Action<List<ReceiveContext>> toPipeline,
        Action<ReceiveContext, Exception?> end
    )
    {
        var messages = await AdmitAsync(batch, end).ConfigureAwait(false);
        try
        {
            await using var work = new PostgresBatch(store);
            Keep(await NewAsync(work, messages).ConfigureAwait(false));
            await handler.LoadAsync(work, messages).ConfigureAwait(false);
            Keep(await HandleAsync(work, messages).ConfigureAwait(false));
#if PLANTED_BUGS
            if (Failpoint.IsBroken(PlantedBugs.AckBeforeCommit))
            {
                messages.ForEach(message => ((Delivery)Arrival.Of(message.Context)).Complete());
                await Task.Delay(TimeSpan.FromMilliseconds(250)).ConfigureAwait(false);
                Failpoint.Hit(Failpoints.BeforeCommit);
            }
#endif
            await work.CommitAsync().ConfigureAwait(false);
            messages.ForEach(static _ => Failpoint.Hit(Failpoints.Committed));
            messages.ForEach(static _ => Failpoint.Hit(Failpoints.BeforeAcknowledgement));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            handler.Failed();
            Keep([]);
        }

        foreach (var message in messages)
        {
            (message.State as IDisposable)?.Dispose();
            Arrival.Of(message.Context).Settled();
            end(message.Context, null);
        }

        metrics.Batched(messages.Count);

        // Passes all other messages to the pipeline.
        void Keep(List<BatchMessage> kept)
        {
            var others = kept.Count == messages.Count ? [] : messages.Except(kept).ToList();
            messages = kept;
            others.ForEach(message => (message.State as IDisposable)?.Dispose());
            toPipeline(others.ConvertAll(message => message.Context));
        }
    }

    private async Task<List<BatchMessage>> AdmitAsync(IReadOnlyList<ReceiveContext> batch, Action<ReceiveContext, Exception?> end)
    {
        // A check rarely waits for the database. Those that do wait concurrently.
        var checks = batch.Select(context => guard.AdmitAsync(context).AsTask()).ToList();
        var messages = new List<BatchMessage>(batch.Count);
        foreach (var (index, context) in batch.Index())
        {
            try
            {
                if (await checks[index].ConfigureAwait(false))
                {
                    messages.Add(MessageOf(context));
                }
                else
                {
                    end(context, null);
                }
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                end(context, error);
            }
        }

        return messages;
    }

    private BatchMessage MessageOf(ReceiveContext context)
    {
        var (arrival, body, envelope) = (
            Arrival.Of(context),
            context.GetPayload<ContractReading>().Message!,
            context.GetPayload<Envelope>()
        );
        var consumerId = consumerIds.GetOrAdd(
            body.GetType(),
            static (type, of) => ConsumerId.Of(of.Endpoint, of.Consumer.FullName, type.FullName),
            (arrival.Endpoint, handler.Consumer)
        );
        var key = new InboxKey(consumerId, envelope.MessageId) { Endpoint = arrival.Endpoint, HandedOver = arrival.HandedOver };
        return new BatchMessage(context, key, body, envelope);
    }

    /// <summary>Leaves out the resent messages that were handled before, each of which would fail the commit.</summary>
    private static async ValueTask<List<BatchMessage>> NewAsync(PostgresBatch work, List<BatchMessage> messages)
    {
        var resent = messages.Where(message => Arrival.Of(message.Context).CameBefore).Select(message => message.Key).ToList();
        var handled = resent.Count == 0 ? [] : await work.HandledAsync(resent).ConfigureAwait(false);
        // The pipeline prefers MassTransit's header of a rescheduled message to the message's own id.
        return messages.FindAll(message =>
            !handled.Contains(message.Key.MessageId)
            && !message.Context.TransportHeaders.TryGetHeader(MessageHeaders.OriginalMessageId, out _)
        );
    }

    private async ValueTask<List<BatchMessage>> HandleAsync(PostgresBatch work, List<BatchMessage> messages)
    {
        var handled = new List<BatchMessage>(messages.Count);
        foreach (var message in messages)
        {
            work.Add(message.Key);
            try
            {
                Failpoint.Hit(Failpoints.Delivered);
                Failpoint.Hit(Failpoints.InboxWritten);
                if (await handler.TryHandleAsync(work, message).ConfigureAwait(false))
                {
                    handled.Add(message);
                    continue;
                }
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                // The pipeline meets the same error, and retries or parks the message.
            }

            work.RemoveLast();
        }

        return handled;
    }
}
