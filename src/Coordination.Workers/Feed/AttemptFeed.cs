namespace Coordination.Workers;

/// <summary>
/// The text of one claim on its way to the database. The agent appends to it, and <see cref="FeedWriter"/> takes its writes. A replay first becomes the step's writer,
/// which fences the worker before it, and only then reads the text to compare with.
/// </summary>
internal sealed class AttemptFeed(StepClaim claim, FeedWriter writer)
{
    private readonly Lock gate = new();
    private StepTexts? texts;

    /// <summary>The writes that are not known to be stored. They are repeated unchanged, and no others are made meanwhile.</summary>
    private List<FeedWrite> unconfirmed = [];

    private long number;
    private int failuresAfterClose;
    private bool needsEarlierText = claim.Epoch > 1 || claim.Command.Attempt > 1;
    private bool isQueued;
    private bool isClosed;
    private bool isComplete;
    private TaskCompletionSource<bool>? delivered;

    public StepClaim Claim => claim;

    /// <summary>Whether <see cref="Recall"/> must come before the next writes.</summary>
    public bool NeedsEarlierText
    {
        get
        {
            lock (gate)
            {
                return needsEarlierText && number > 0 && unconfirmed.Count == 0;
            }
        }
    }

    /// <summary>Whether nothing more is to be written.</summary>
    public bool IsOver => Volatile.Read(ref delivered) is { Task.IsCompleted: true };

    /// <summary>Whether the step's end waits for the next write.</summary>
    public bool IsAwaited => Volatile.Read(ref delivered) is { Task.IsCompleted: false };

    public void Publish(string text, string name)
    {
        lock (gate)
        {
            if (isClosed)
            {
                return;
            }

            (texts ??= new StepTexts()).Append(text, name);
            if (isQueued)
            {
                return;
            }

            isQueued = true;
        }

        writer.Queue(this);
    }

    /// <summary>Accepts no more text. Returns what tells whether all of it was stored; null if nothing was published.</summary>
    public TaskCompletionSource<bool>? Close(bool stepIsComplete)
    {
        lock (gate)
        {
            (isClosed, isComplete) = (true, stepIsComplete);
            return delivered = texts is null ? null : new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Recall(IEnumerable<TextChange> stored)
    {
        lock (gate)
        {
            texts!.Recall(stored);
            needsEarlierText = false;
        }
    }

    public IReadOnlyList<FeedWrite> TakeWrites()
    {
        lock (gate)
        {
            if (unconfirmed.Count > 0)
            {
                return unconfirmed;
            }

            List<TextChange> changes = [];
            if (needsEarlierText)
            {
                changes.Add(new TextChange(TextTypes.Open));
            }
            else
            {
                isQueued = false;
                texts!.TakeChanges(changes, isComplete);
                changes.FindAll(change => change.Type == TextTypes.Dropped).ForEach(change => writer.ReportDropped(claim, change));
                changes.AddRange(isClosed ? [new TextChange(TextTypes.Close)] : []);
            }

            return unconfirmed = [.. changes.Select(one => new FeedWrite(claim.Id, claim.Epoch, ++number, one.Type, one.Name, one.Text))];
        }
    }

    /// <summary>Notes that the last writes are stored. Returns whether more are waiting.</summary>
    public bool Confirm()
    {
        lock (gate)
        {
            if (unconfirmed is [.., { Type: TextTypes.Close }])
            {
                delivered!.TrySetResult(true);
            }

            unconfirmed = [];
            return isQueued || isClosed;
        }
    }

    /// <summary>Notes a failed write. A step's end waits for one more try, because a broken connection fails only one.</summary>
    public void Failed()
    {
        lock (gate)
        {
            if (delivered is not null && ++failuresAfterClose == 2)
            {
                delivered.TrySetResult(false);
            }
        }
    }
}
