namespace Coordination.Persistence;

/// <summary>An acknowledgement to send: one delivery, or it and all before it that are still open.</summary>
internal readonly record struct Ack(ulong Tag, bool AndAllBefore);

/// <summary>
/// Tracks the deliveries of one channel and batches their acknowledgements. One acknowledgement covers everything up to the first unfinished
/// delivery. Finished deliveries behind a slow one are acknowledged individually before they exhaust the prefetch. Not thread safe.
/// </summary>
/// <param name="maxWait">How many finished deliveries may wait behind a slow one, at least 1. Half the prefetch count is a good value.</param>
internal sealed class AckWindow(int maxWait)
{
    private readonly Queue<Delivered> open = new();
    private readonly Dictionary<ulong, Delivered> byTag = [];
    private ulong? ready;
    private int doneBehind;

    /// <summary>Deliveries not settled with the broker.</summary>
    public int Count => byTag.Count;

    /// <summary>A delivery has arrived. Tags rise by one on a channel.</summary>
    public void Arrived(ulong tag)
    {
        var delivered = new Delivered(tag);
        open.Enqueue(delivered);
        byTag.Add(tag, delivered);
    }

    /// <summary>A delivery is done and may be acknowledged.</summary>
    public void Done(ulong tag)
    {
        if (byTag.TryGetValue(tag, out var delivered) && delivered.State == State.Open)
        {
            delivered.State = State.Done;
            doneBehind++;
            Advance();
        }
    }

    /// <summary>Records that a delivery was requeued, so the broker will deliver it again.</summary>
    public void Returned(ulong tag)
    {
        if (byTag.TryGetValue(tag, out var delivered) && delivered.State == State.Open)
        {
            delivered.State = State.Settled;
            byTag.Remove(tag);
            Advance();
        }
    }

    /// <summary>Returns the acknowledgements that can be sent now, in tag order, and treats them as sent.</summary>
    public IReadOnlyList<Ack> Take()
    {
        var acks = new List<Ack>(1);
        if (ready is { } upTo)
        {
            acks.Add(new Ack(upTo, AndAllBefore: true));
            ready = null;
        }

        if (doneBehind >= maxWait)
        {
            foreach (var delivered in open.Where(delivered => delivered.State == State.Done))
            {
                acks.Add(new Ack(delivered.Tag, AndAllBefore: false));
                delivered.State = State.Settled;
                byTag.Remove(delivered.Tag);
            }

            doneBehind = 0;
            // Remove settled entries, which would pile up behind a delivery that takes hours.
            var still = open.Where(delivered => delivered.State == State.Open).ToList();
            open.Clear();
            still.ForEach(open.Enqueue);
        }

        return acks;
    }

    /// <summary>Takes what is settled or done off the front. Only a tag that is still open at the broker may be named in an acknowledgement.</summary>
    private void Advance()
    {
        while (open.TryPeek(out var first) && first.State != State.Open)
        {
            open.Dequeue();
            if (first.State == State.Done)
            {
                ready = first.Tag;
                doneBehind--;
                byTag.Remove(first.Tag);
            }
        }
    }

    private enum State
    {
        Open,
        Done,
        Settled,
    }

    private sealed class Delivered(ulong tag)
    {
        public ulong Tag { get; } = tag;

        public State State { get; set; }
    }
}
