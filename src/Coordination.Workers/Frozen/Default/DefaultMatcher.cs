namespace Coordination.Workers;

/// <summary>A flow may leave its recorded path, for example with a changed prompt. It keeps the ids, sleeps, messages and answers of that path.</summary>
internal sealed class DefaultMatcher(StepScheduler step, string? scope) : RequestMatcher(step, scope)
{
    private readonly StepHistory history = step.History;

    /// <summary>Whether a request of this execution has followed an unrecorded await.</summary>
    public bool HasLagged { get; private set; }

    public override RequestState? Match(Request request)
    {
        HasLagged |= request.LagMs > 0;
        return base.Match(request);
    }

    /// <summary>Returns a new request with its <see cref="Request.Origin"/> and <see cref="Request.Replaces"/>.</summary>
    public Request Locate(Request request)
    {
        var bypassed = Bypassed(request).Where(state => state.Request.Branch == request.Branch).ToList();
        if (bypassed.Count == 0)
        {
            return request;
        }

        bypassed.RemoveAll(state => state.IsReplaced);
        var replaced =
            bypassed.Find(state => (state.Request.Kind, state.Request.Name) == (request.Kind, request.Name))
            ?? bypassed.Find(state => state.Request.IsAct && request.IsAct);
        return request with { Origin = OriginOf(request), Replaces = replaced?.Number };
    }

    /// <summary>Returns the recorded question that a request would replace, unless one has the request's text.</summary>
    public RequestState? Reworded(Request question) =>
        FirstEqual(question) is null && Locate(question).Replaces is { } number ? history.Find(number) : null;

    protected override RequestState? AtOtherPosition(Request request) =>
        (request.IsNameless ? Inherited(request) : FirstEqual(request)) ?? OfReplacedAnswer(request);

    protected override bool MayBeKept(RequestState state) => !state.IsReplaced;

    /// <summary>Unrecorded work before a checkpoint is never repeated, even if that decides a race.</summary>
    protected override bool KeepsRaces(RequestState read, RequestState checkpoint) =>
        checkpoint.Request.LagMs > 0 || base.KeepsRaces(read, checkpoint);

    /// <summary>Returns an equal request of the path that the flow has left. Its text identifies a question wherever it was asked.</summary>
    private RequestState? Inherited(Request request) =>
        FirstEqual(request) is not { } first ? null
        : request.Kind == RequestKind.Question ? first
        : Bypassed(request).FirstOrDefault(state => state.Request.Identity == request.Identity);

    /// <summary>A fresh model answer has new call ids. Returns the equal request that a tool call of the replaced answer has made.</summary>
    private RequestState? OfReplacedAnswer(Request request) =>
        request.BranchOfToolCall is not { } branch
            ? null
            : Unmatched
                .SkipWhile(state => state is not ({ Request.Kind: RequestKind.Model } and ({ IsExcused: true } or { IsUnordered: true })))
                .FirstOrDefault(state =>
                    (state.Request.Kind, state.Request.Name, state.Request.Hash, state.Request.Model)
                        == (request.Kind, request.Name, request.Hash, request.Model)
                    && state.Request.BranchOfToolCall == branch
                );

    private int OriginOf(Request request) => history.Find(request.After)?.Request.Origin ?? request.After;

    /// <summary>Returns the unmatched requests that continue the flow from the position at which it left its recorded path, oldest first.</summary>
    private IEnumerable<RequestState> Bypassed(Request request)
    {
        if (!HasUnmatched)
        {
            yield break;
        }

        var origin = OriginOf(request);
        HashSet<int> positions = [request.After, origin, CheckpointAt(origin) ?? origin];
        foreach (var state in Unmatched.Where(state => positions.Contains(state.Request.After) && !state.FollowsRetry))
        {
            positions.Add(state.Number);
            yield return state;
        }
    }
}
