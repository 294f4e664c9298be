namespace Coordination.Store;

/// <summary>
/// A unit of work's request to commit. A unit that builds on its predecessor's uncommitted row is chained after it in the same transaction
/// (<see cref="TryFollow"/>), so several messages of one saga cost one commit. If a request fails, all later requests in its chain fail too.
/// </summary>
internal sealed class CommitRequest(CommitMember member, bool unhurried = false)
{
    /// <summary>The maximum chain length. If one member fails, each member needs a separate commit.</summary>
    private const int Longest = 32;

    // Continuations run inline on the batch's thread, in sequence; see Burst.
    private readonly TaskCompletionSource done = new();
    private readonly Lock gate = new();
    private CommitRequest? head;
    private CommitRequest? previous;
    private List<CommitRequest>? chain;
    private bool isTaken;
    private int expected;
    private TaskCompletionSource? gathered;

    /// <summary>Requests the commit of a batch. Nothing follows it in a chain, and it is not retried.</summary>
    public CommitRequest(IReadOnlyList<CommitMember> batch)
        : this(batch[0]) => Batch = batch;

    public CommitMember Member { get; } = member;

    /// <summary>The messages of a <see cref="PostgresBatch"/>, which write different rows; null for any other unit of work.</summary>
    public IReadOnlyList<CommitMember>? Batch { get; }

    /// <summary>Whether the commit may be lost in a database crash.</summary>
    public bool IsUnhurried { get; } = unhurried;

    /// <summary>The message was handled before; nothing was committed.</summary>
    public bool IsDuplicate { get; set; }

    /// <summary>The failure, if nothing was committed or the outcome is unknown.</summary>
    public Exception? Error { get; set; }

    /// <summary>While this request waits for a locked row outside the lanes: the rest of its chain, starting with itself.</summary>
    public IReadOnlyList<CommitRequest>? Blocked { get; set; }

    /// <summary>How many of its separate commits ended in a lock timeout.</summary>
    public int LockTimeouts { get; set; }

    /// <summary>Completes when the commit has ended, and throws <see cref="Error"/> if that is set.</summary>
    public Task Done => done.Task;

    /// <summary>Whether its messages have been passed to the relay.</summary>
    public bool IsAnnounced { get; set; }

    /// <summary>Whether this request handles a message of its predecessor. That message is stored only if this request is not committed with it.</summary>
    public bool IsEarly { get; private set; }

    /// <summary>Whether the transaction has started.</summary>
    public bool IsTaken
    {
        get
        {
            var first = head ?? this;
            lock (first.gate)
            {
                return first.isTaken;
            }
        }
    }

    /// <summary>Checks whether both requests are in the same transaction.</summary>
    public bool IsWith(CommitRequest other) => ReferenceEquals(head ?? this, other.head ?? other);

    /// <summary>Registers a local handler that may join this commit. Returns false if it is too late.</summary>
    public bool Expect()
    {
        var first = head ?? this;
        lock (first.gate)
        {
            if (first.isTaken)
            {
                return false;
            }

            first.expected++;
            return true;
        }
    }

    /// <summary>Records that an expected handler has joined or will not join.</summary>
    public void Arrived()
    {
        var first = head ?? this;
        TaskCompletionSource? all;
        lock (first.gate)
        {
            all = --first.expected == 0 ? first.gathered : null;
        }

        all?.TrySetResult();
    }

    /// <summary>Completes when no more handlers are expected, or after the timeout.</summary>
    public async ValueTask GatheredAsync(TimeSpan atMost, TimeProvider clock)
    {
        lock (gate)
        {
            if (expected == 0)
            {
                return;
            }

            gathered = new TaskCompletionSource();
        }

        await using var late = clock.CreateTimer(
            static all => ((TaskCompletionSource)all!).TrySetResult(),
            gathered,
            atMost,
            Timeout.InfiniteTimeSpan
        );
        await gathered.Task.ConfigureAwait(false);
    }

    /// <summary>Chains this request after <paramref name="before"/>. Returns false if that transaction has started or cannot hold both.</summary>
    /// <param name="before">The request that this one depends on.</param>
    /// <param name="message">The predecessor's message that this request handles, if any.</param>
    public bool TryFollow(CommitRequest before, Guid? message = null)
    {
        var first = before.head ?? before;
        lock (first.gate)
        {
            if (first.isTaken || first.IsUnhurried != IsUnhurried || first.chain?.Count >= Longest)
            {
                return false;
            }

            first.chain ??= [first];
            if (first.chain.Exists(one => one.Member.Changes.MeetTimersOf(Member.Changes)))
            {
                return false;
            }

            if (message is { } spared)
            {
                before.Member.Changes.Spare(spared);
                IsEarly = true;
            }

            (head, previous) = (first, before);
            first.chain.Add(this);
            return true;
        }
    }

    /// <summary>Closes the chain and returns its requests, starting with this one.</summary>
    public IReadOnlyList<CommitRequest> Take()
    {
        lock (gate)
        {
            isTaken = true;
            return chain ?? [this];
        }
    }

    /// <summary>Returns the ids of ordered messages of this request's groups that its predecessors in the chain stored but have not yet passed
    /// to the relay. They may reach the relay after this request's messages.</summary>
    public IReadOnlyList<long> NotAnnouncedBefore()
    {
        List<long>? ids = null;
        HashSet<Guid>? groups = null;
        for (var one = previous; one is not null; one = one.previous)
        {
            if (one.IsAnnounced)
            {
                continue;
            }

            groups ??= [.. Member.Changes.OrderedGroups()];
            for (var i = 0; i < one.Member.Ids.Length; i++)
            {
                if (one.Member.Changes.Messages[i] is { Ordered: true, GroupId: { } group } && groups.Contains(group))
                {
                    (ids ??= []).Add(one.Member.Ids[i]);
                }
            }
        }

        ids?.Sort();
        return ids ?? [];
    }

    public void Complete()
    {
        if (Error is { } error)
        {
            done.SetException(error);
        }
        else
        {
            done.SetResult();
        }
    }
}
