namespace Coordination.Store;

/// <summary>The changes that a unit of work has buffered for its commit. For each timer, the last call wins.</summary>
internal sealed class PendingChanges
{
    private readonly List<Statement> statements = [];
    private readonly List<InsertedRow> insertions = [];
    private readonly List<OutgoingMessage> messages = [];
    private readonly List<OutgoingMessage> timers = [];
    private readonly HashSet<Guid> cancelled = [];
    private readonly Dictionary<Guid, TimeSpan> moved = [];
    private List<Action>? committed;
    private List<(int At, OutgoingMessage Message)>? spared;
    private int leading;

    public IReadOnlyList<Statement> Statements => statements;

    /// <summary>Rows that another transaction may have inserted first.</summary>
    public IReadOnlyList<InsertedRow> Insertions => insertions;

    /// <summary>Messages without a delay, in call order.</summary>
    public IReadOnlyList<OutgoingMessage> Messages => messages;

    /// <summary>Messages with a delay; each has a token.</summary>
    public IReadOnlyList<OutgoingMessage> Timers => timers;

    /// <summary>The tokens of stored timers to delete.</summary>
    public IReadOnlyCollection<Guid> Cancelled => cancelled;

    /// <summary>Tokens whose stored timers get a new delay.</summary>
    public IReadOnlyDictionary<Guid, TimeSpan> Moved => moved;

    /// <summary>Returns the distinct groups of the ordered messages.</summary>
    public IEnumerable<Guid> OrderedGroups() =>
        messages.Exists(static message => message.Ordered)
            ? messages
                .Where(message => message is { Ordered: true, GroupId: not null })
                .Select(message => message.GroupId!.Value)
                .Distinct()
            : [];

    public bool Any => statements.Count + messages.Count + timers.Count + cancelled.Count + moved.Count > 0;

    /// <summary>The shortest delay among new and moved timers; null when there are none.</summary>
    public TimeSpan? FirstTimer => timers.Count + moved.Count == 0 ? null : timers.Select(t => t.Delay!.Value).Concat(moved.Values).Min();

    /// <summary>Whether one of the statements affects its whole transaction.</summary>
    public bool NeedOwnTransaction { get; private set; }

    /// <summary>Whether the changes may be lost in a database crash (asynchronous commit).</summary>
    public bool AreUnhurried { get; private set; }

    public void Execute(Statement statement)
    {
        NeedOwnTransaction |= statement.NeedsOwnTransaction;
        AreUnhurried |= statement.IsUnhurried;
        if (statement.Inserts is { } row)
        {
            insertions.Add(row);
        }

        if (statement.GoesFirst)
        {
            statements.Insert(leading++, statement);
        }
        else
        {
            statements.Add(statement);
        }
    }

    public void Send(OutgoingMessage message)
    {
        if (message.Body.Length > OutgoingMessage.MaxBodyBytes)
        {
            throw new ArgumentException(
                $"The message {message.MessageType} for {message.Destination} has {message.Body.Length:N0} bytes; "
                    + $"{OutgoingMessage.MaxBodyBytes:N0} are allowed. Store the content elsewhere and send a reference.",
                nameof(message)
            );
        }

        if (message.Delay is null)
        {
            messages.Add(message.Token is null ? message : message with { Token = null });
            return;
        }

        if (message.Ordered)
        {
            throw new ArgumentException(
                "A timer cannot be an ordered message: it would block all later messages of its group.",
                nameof(message)
            );
        }

        // Every timer needs a token, so that it can be listed and cancelled.
        var token = message.Token ?? message.MessageId;
        timers.RemoveAll(timer => timer.Token == token);
        timers.Add(message with { Token = token });
    }

    /// <summary>Omits a message whose handler commits in the same transaction. <see cref="Restore"/> puts it back if the two are separated.</summary>
    public void Spare(Guid messageId)
    {
        var at = messages.FindIndex(message => message.MessageId == messageId);
        (spared ??= []).Add((at, messages[at]));
        messages.RemoveAt(at);
    }

    /// <summary>Puts all omitted messages back in their original positions.</summary>
    public void Restore()
    {
        for (var i = (spared?.Count ?? 0) - 1; i >= 0; i--)
        {
            messages.Insert(spared![i].At, spared[i].Message);
        }

        spared = null;
    }

    public void CancelTimer(Guid token)
    {
        timers.RemoveAll(timer => timer.Token == token);
        moved.Remove(token);
        cancelled.Add(token);
    }

    public void MoveTimer(Guid token, TimeSpan delay)
    {
        var index = timers.FindIndex(timer => timer.Token == token);
        if (index >= 0)
        {
            timers[index] = timers[index] with { Delay = delay };
        }
        else if (!cancelled.Contains(token))
        {
            moved[token] = delay;
        }
    }

    /// <summary>
    /// Checks whether <paramref name="later"/> touches a timer that these changes create or move. A joint commit would then differ from two
    /// consecutive ones, because a commit cancels and moves timers before it stores new ones.
    /// </summary>
    public bool MeetTimersOf(PendingChanges later) =>
        (timers.Count > 0 && timers.Exists(timer => later.Concern(timer.Token!.Value)))
        || (moved.Count > 0 && moved.Keys.Any(later.Concern));

    private bool Concern(Guid token) =>
        cancelled.Contains(token) || moved.ContainsKey(token) || timers.Exists(timer => timer.Token == token);

    public void OnCommitted(Action action) => (committed ??= []).Add(action);

    /// <summary>The actions to run after the commit.</summary>
    public IReadOnlyList<Action> Committed => committed ?? [];
}
