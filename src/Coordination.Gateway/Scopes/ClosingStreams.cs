namespace Coordination.Gateway;

/// <summary>
/// Cancels the streams that a scope's code closes, or leaves open when it returns. That code acts on a part of an answer,
/// so its next requests wait until the history has that part. They also wait for a model call that it cancels, so that
/// a retry of that call knows them as its consequences. The scope's queue guards the state.
/// </summary>
/// <param name="session">The step's session.</param>
/// <param name="open">The scope's requests that have no result yet.</param>
internal sealed class ClosingStreams(EffectSession session, IReadOnlyDictionary<int, RemoteRequest> open)
{
    private readonly HashSet<int> closed = [];
    private readonly List<RemoteRequest> postponed = [];

    /// <summary>Whether the code has returned, and only waits for its streams.</summary>
    private bool hasReturned;

    public void Close(int target)
    {
        if (open.GetValueOrDefault(target) is not { } stream)
        {
            return;
        }

        if (!session.Defaults.HonorsClientOptions)
        {
            session.Warn("The agent has closed a model's stream, but the gateway reads it to its end. The defaults 0.6 end the request.");
        }
        else if (closed.Add(target))
        {
            stream.Cancel();
        }
    }

    /// <summary>Keeps the request for <see cref="TakePostponed"/>, if it must wait.</summary>
    public bool Postpones(RemoteRequest request, bool isReplay)
    {
        if (request.Op == "return" && session.Defaults.HonorsClientOptions)
        {
            hasReturned = true;
            open.Values.Where(one => one.HasParts).ToList().ForEach(stream => Close(stream.Id));
        }

        closed.RemoveWhere(id => !open.ContainsKey(id));
        // In a replay, the recorded cancellation may follow the results of other requests.
        if (closed.Count > 0 && (hasReturned || !isReplay) && request.Op != "close")
        {
            postponed.Add(request);
            return true;
        }

        if (request.Op == "cancel" && open.GetValueOrDefault(request.Json.Count("target") ?? 0) is { Op: "model" } call)
        {
            closed.Add(call.Id);
        }

        return false;
    }

    /// <summary>Removes the waiting requests. The caller passes each to <see cref="Postpones"/> again.</summary>
    public RemoteRequest[] TakePostponed()
    {
        RemoteRequest[] taken = [.. postponed];
        postponed.Clear();
        return taken;
    }
}
