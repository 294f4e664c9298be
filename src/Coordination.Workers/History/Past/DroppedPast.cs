namespace Coordination.Workers;

/// <summary>
/// What one execution has not loaded of its step's journal (decision 48). Whoever needs more than <see cref="Names"/> tells <em>recalls</em> it:
/// the calling thread blocks until the journal has been read, so that the agent's flow sees no await.
/// </summary>
/// <param name="spans">The dropped spans, oldest first.</param>
/// <param name="names">Their keys and names.</param>
/// <param name="load">Reads the whole journal as the execution found it.</param>
/// <param name="failed">Ends the attempt, if that cannot be read.</param>
internal sealed class DroppedPast(
    IReadOnlyList<DroppedSpan> spans,
    DroppedNames names,
    Func<Task<IReadOnlyList<JournalRecord>>> load,
    Action<Exception> failed
)
{
    private readonly Lazy<Task<IReadOnlyList<JournalRecord>>> whole = new(() => Detached.Invoke(() => Task.Run(load)));

    public IReadOnlyList<DroppedSpan> Spans => spans;

    public DroppedNames Names => names;

    public bool IsRecalled => whole.IsValueCreated;

    /// <summary>Returns the span that has a request; null if the request is loaded.</summary>
    public DroppedSpan? SpanOf(int request) => spans.FirstOrDefault(span => span.HasRequest(request));

    /// <summary>Returns all records of the step; none if the attempt has ended for want of them. The scheduler, which may be the caller, must not throw.</summary>
    public IReadOnlyList<JournalRecord> Recall()
    {
        try
        {
            return whole.Value.GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            failed(error);
            return [];
        }
    }
}
