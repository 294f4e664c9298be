namespace Coordination.Gateway;

/// <summary>
/// The work of one execution that a replay would repeat or lose. It marks the run. Under defaults that refuse it, the
/// step fails before it acts on that work, or waits and so replays it.
/// </summary>
internal sealed class UnrecordedWork(EffectSession session)
{
    private string? first;

    /// <summary>Notes work that every execution does.</summary>
    public void Repeated(string problem)
    {
        problem = Text.Bounded(problem, 500);
        Interlocked.CompareExchange(ref first, problem, null);
        if (!Warnings.Contains(problem, StringComparer.Ordinal))
        {
            session.Warn(problem);
        }
    }

    /// <summary>Notes that a function has changed the state of the agent.</summary>
    public void Changed(string problem) => Repeated(JournalKind.LostState(problem));

    /// <exception cref="PermanentFailure">This execution lacks state that an earlier one had.</exception>
    public void ThrowIfStateIsLost()
    {
        if (session.Defaults.RefusesUnrecordedWork && Warnings.FirstOrDefault(JournalKind.IsLostState) is { } lost)
        {
            throw new PermanentFailure(lost);
        }
    }

    /// <summary>Returns the failure that ends the step instead of a request; null if the request may be made.</summary>
    public PermanentFailure? Refusal(RemoteRequest request) =>
        Volatile.Read(ref first) is { } problem
        && session.Defaults.RefusesUnrecordedWork
        && EffectScope.Current is null
        && request.ActsOrWaits
            ? new PermanentFailure(problem)
            : null;

    private IEnumerable<string> Warnings =>
        session.Resumed.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail).OfType<string>();
}
