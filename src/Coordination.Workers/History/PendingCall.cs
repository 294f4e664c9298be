namespace Coordination.Workers;

internal enum CallState
{
    /// <summary>Waits for its recorded position, or for the end of the replay.</summary>
    Queued,
    Running,

    /// <summary>Waits for an event, so the step may be suspended.</summary>
    Waiting,

    /// <summary>Has ended, or wants a reservation to take a message.</summary>
    Ready,
}

/// <summary>An awaited request whose end the agent has not seen yet. The scheduler's lock guards it.</summary>
internal abstract class PendingCall(RequestState entry, CancellationToken token)
{
    public const string TimeLimitName = "limit";

    public RequestState Entry { get; private set; } = entry;
    public Request Request => Entry.Request;

    /// <summary>The completion that the call replays; null for a live call.</summary>
    public Completion? Recorded { get; private set; } = entry.Completion;

    /// <summary>Whether the history had the request before this execution made it.</summary>
    public bool IsKnown { get; set; }

    public CancellationToken CallerToken => token;

    /// <summary>Cancels a live call. A recorded result wins over a token that fires earlier in the replay.</summary>
    public CancellationToken Token => Recorded is null ? token : CancellationToken.None;

    public CallState State { get; set; }

    /// <summary>The stored time of the event that ended a wait.</summary>
    public DateTimeOffset? At { get; set; }

    /// <inheritdoc cref="Completion.Value"/>
    public string? Value { get; set; }
    public Exception? Error { get; set; }

    /// <summary>What the execution had <see cref="StepScheduler.Reached"/> when the call's end was delivered; null until then.</summary>
    public int? DeliveredAt { get; set; }

    /// <summary>Whether the effect's function was called for this request.</summary>
    public bool HasCalled { get; set; }

    /// <summary>Returns whether the agent has got parts of a streamed result.</summary>
    public Func<bool>? HasGivenParts { get; set; }

    /// <summary>Whether the agent went on to another call because of this one's end.</summary>
    public bool HasReaction { get; set; }

    /// <summary>Whether the agent has acted after the call had failed or was cancelled.</summary>
    public bool HasFallback { get; set; }

    /// <summary>Whether the call only limits other work, so that it never suspends the step by itself.</summary>
    public bool IsTimeLimit => Request.IsTimeLimit;

    /// <summary>Whether the call was cancelled in an earlier execution, and this one has not cancelled it yet.</summary>
    public bool AwaitsCancellation => State == CallState.Queued && Recorded?.CancelledAfterMs is not null && !token.IsCancellationRequested;

    /// <summary>The task that <see cref="Deliver"/> completes.</summary>
    public abstract Task Delivery { get; }

    /// <summary>The tasks that depend on this call, and that <see cref="RaceLosers"/> has seen in a race.</summary>
    public HashSet<Task>? Awaited { get; set; }

    /// <summary>Whether the call is a child run that only holds a ballot, and therefore has no acts.</summary>
    public bool IsVote { get; set; }

    /// <summary>Whether a gateway's program has reported that the call has lost a race.</summary>
    public bool IsReportedLost { get; set; }

    /// <summary>Whether a child run has won the call's last race. Code that takes its children as they end comes back to the losers.</summary>
    public bool HasLostToChild { get; set; }

    /// <summary>Whether the caller blocks its thread until the call ends.</summary>
    public bool IsBlocking { get; set; }
    public PendingWait? Waiting { get; set; }

    /// <summary>Set while the call waits for a reservation to take a message.</summary>
    public TaskCompletionSource? Reservation { get; set; }

    /// <summary>The caller's ambient state: its trace, its effect and its tool call.</summary>
    public ExecutionContext? Context { get; } = ExecutionContext.Capture();

    /// <summary>Makes the open call of a kept execution a recorded one, after the history has grown. A prompt with a later time may have replaced it.</summary>
    public void Rewind()
    {
        while (Entry is { IsWithdrawn: true, ReplacedBy: { } successor })
        {
            Entry = successor;
        }

        (Recorded, IsKnown, Waiting, Error, Value, At) = (Entry.Completion, true, null, null, null, null);
    }

    /// <summary>Produces the result, and keeps it for <see cref="Deliver"/>.</summary>
    public abstract Task RunAsync();

    /// <summary>Completes the agent's task, whose continuations run on the calling thread.</summary>
    public abstract void Deliver();
}

internal sealed class PendingCall<T>(RequestState entry, Func<PendingCall, Task<T>> run, CancellationToken token)
    : PendingCall(entry, token)
{
    private readonly TaskCompletionSource<T> delivered = new();
    private T? result;

    public Task<T> Task => delivered.Task;

    public override Task Delivery => delivered.Task;

    public override async Task RunAsync() => result = await run(this);

    public override void Deliver()
    {
        if (Error is null)
        {
            delivered.SetResult(result!);
        }
        else
        {
            delivered.SetException(Error);
        }
    }
}

/// <param name="Wait">What the call waits for.</param>
/// <param name="InPlaceUntil">Until when the step keeps its slot even if it is idle, on the execution's clock.</param>
internal sealed record PendingWait(Wait Wait, TimeSpan InPlaceUntil)
{
    /// <summary>Completes when the step is suspended, or when a test has skipped the time.</summary>
    public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
