using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Coordination.Persistence;

/// <summary>Tracks the unconfirmed publishes of one channel.</summary>
internal sealed class PublishSession
{
    private readonly Lock gate = new();
    private readonly Queue<(ulong Sequence, Publishing Publishing)> unconfirmed = new();
    private ulong sequence;
    private long answers;
    private bool ended;

    public PublishSession(IChannel channel)
    {
        channel.BasicAcksAsync += (_, e) => Answered(e.DeliveryTag, e.Multiple, refusal: null);
        channel.BasicNacksAsync += (_, e) => Answered(e.DeliveryTag, e.Multiple, "The broker refused the message; its queue may be full.");
        channel.BasicReturnAsync += (_, e) => Returned(e);
    }

    /// <summary>The number of acks and nacks so far.</summary>
    public long Answers => Interlocked.Read(ref answers);

    /// <summary>Whether any publish is unconfirmed.</summary>
    public bool IsOwed
    {
        get
        {
            lock (gate)
            {
                return unconfirmed.Count > 0;
            }
        }
    }

    public void Register(Publishing publishing)
    {
        lock (gate)
        {
            unconfirmed.Enqueue((++sequence, publishing));
        }
    }

    /// <summary>Waits until no publish is in flight, or the timeout expires.</summary>
    public async Task EmptyAsync(TimeSpan atMost, TimeProvider clock, CancellationToken over)
    {
        Task[] under;
        lock (gate)
        {
            under = [.. unconfirmed.Select(entry => entry.Publishing.Done)];
        }

        await Task.WhenAll(under).WaitAsync(atMost, clock, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        over.ThrowIfCancellationRequested();
    }

    /// <summary>Stops processing confirms and returns the publishes that were in flight.</summary>
    public List<Publishing> End()
    {
        lock (gate)
        {
            ended = true;
            List<Publishing> left = [.. unconfirmed.Select(entry => entry.Publishing).Where(publishing => !publishing.IsAnswered)];
            unconfirmed.Clear();
            return left;
        }
    }

    private Task Answered(ulong tag, bool multiple, string? refusal)
    {
        Failpoint.Hit(Failpoints.Published);
        Interlocked.Increment(ref answers);
        var answered = new List<Publishing>();
        lock (gate)
        {
            if (ended)
            {
                return Task.CompletedTask;
            }

            if (multiple)
            {
                while (unconfirmed.TryPeek(out var head) && head.Sequence <= tag)
                {
                    answered.Add(unconfirmed.Dequeue().Publishing);
                }
            }
            else
            {
                // Confirms often arrive out of order, because queues with different leaders confirm independently.
                foreach (var entry in unconfirmed)
                {
                    if (entry.Sequence == tag)
                    {
                        entry.Publishing.IsTaken = true;
                        answered.Add(entry.Publishing);
                        break;
                    }
                }
            }

            while (unconfirmed.TryPeek(out var done) && done.Publishing.IsTaken)
            {
                unconfirmed.Dequeue();
            }
        }

        foreach (var publishing in answered)
        {
            publishing.Answer(refusal);
        }

        return Task.CompletedTask;
    }

    /// <summary>A return comes before the confirm of the same message.</summary>
    private Task Returned(BasicReturnEventArgs returned)
    {
        lock (gate)
        {
            foreach (var entry in unconfirmed)
            {
                if (
                    !entry.Publishing.IsAnswered
                    && string.Equals(
                        entry.Publishing.Message.MessageId.ToString(),
                        returned.BasicProperties.MessageId,
                        StringComparison.Ordinal
                    )
                )
                {
                    entry.Publishing.Refusal = $"No queue is bound to exchange {returned.Exchange}.";
                    break;
                }
            }
        }

        return Task.CompletedTask;
    }
}

/// <summary>A publish that awaits the broker's confirm.</summary>
internal sealed class Publishing(string exchange, OutgoingMessage message)
{
    private readonly TaskCompletionSource done = new();

    public string Exchange { get; } = exchange;

    public OutgoingMessage Message { get; } = message;

    public Task Done => done.Task;

    public bool IsAnswered => done.Task.IsCompleted;

    /// <summary>Whether it was confirmed individually, and only waits for earlier publishes to leave the queue.</summary>
    public bool IsTaken { get; set; }

    public string? Refusal { get; set; }

    public void Answer(string? refusal)
    {
        if ((Refusal ?? refusal) is { } reason)
        {
            done.TrySetException(new UndeliverableException(reason));
        }
        else
        {
            done.TrySetResult();
        }
    }

    public void Fail(Exception error) => done.TrySetException(error);
}
