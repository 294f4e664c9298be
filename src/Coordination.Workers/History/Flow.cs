namespace Coordination.Workers;

/// <summary>Where the calling code stands in its step. Like any async local, a change ends with the async method that made it.</summary>
internal sealed record Flow(ScopeScheduler Scope)
{
    // The runtime calls the handler whenever a thread enters or leaves a flow.
    private static readonly AsyncLocal<Flow?> Ambient = new(change =>
    {
        if (change.CurrentValue?.Threads is { } threads && threads.Enter())
        {
            threads.NoteResumption();
        }

        change.PreviousValue?.Threads?.Leave();
    });

    public static Flow? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <inheritdoc cref="Request.After"/>
    public int After { get; init; }

    /// <summary>Stands for the enclosing named branches.</summary>
    public string? Branch { get; init; }

    /// <summary>Fires when an enclosing <c>WithTimeoutAsync</c> times out, which cancels the calls inside it.</summary>
    public CancellationToken TimeLimit { get; init; }

    /// <summary>Set while the library executes this call. That is not the agent's code, so its threads do not count.</summary>
    public PendingCall? Call { get; init; }

    private ScopeThreads? Threads => Call is null ? Scope.Threads : null;
}
