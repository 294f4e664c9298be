namespace Coordination.Workers;

/// <summary>
/// The iterations between two checkpoints that a resumed step does not load (decision 48). In the loaded history, this entry stands for theirs.
/// The journal stores it as JSON, so its names must not change.
/// </summary>
/// <param name="Start">The number of the checkpoint before the span.</param>
/// <param name="End">The checkpoint after the span, as if it directly followed the one before, with the text and the events of all between them.</param>
internal sealed record DroppedSpan(int Start, Request End) : HistoryEntry
{
    /// <summary>The sequence number of the record with the value of <see cref="Start"/>.</summary>
    public long AfterSeq { get; init; }

    /// <summary>The sequence number of the record with the value of <see cref="End"/>.</summary>
    public long BeforeSeq { get; init; }

    /// <summary>The sequence numbers of the records between these two that are loaded nevertheless, such as a warning.</summary>
    public long[] Loaded { get; init; } = [];

    /// <summary>The entries of the span that a replay needs: the completion of <see cref="Start"/>, and the events of calls.</summary>
    public HistoryEntry[] Entries { get; init; } = [];

    /// <summary>The names of the span's checkpoints.</summary>
    public string[] Names { get; init; } = [];

    /// <summary>The <see cref="StepHistory.Length"/> at the span's end.</summary>
    public int Length { get; init; }

    /// <summary>The <see cref="StepHistory.LastWait"/> at the span's end.</summary>
    public int LastWait { get; init; }

    /// <summary>The span's last act; null if it has none.</summary>
    public Request? LastAct { get; init; }

    /// <summary>How many of its requests are checks or waits for a message.</summary>
    public int Receives { get; init; }

    public bool HasRequest(int number) => number > Start && number < End.Number;

    public bool DropsRecord(long seq) => seq > AfterSeq && seq < BeforeSeq && Array.BinarySearch(Loaded, seq) < 0;
}
