namespace Coordination.Workers;

/// <summary>
/// What a flow skips because <c>Kept</c> has returned a checkpoint. The code between <c>Kept</c> and the skipped part still runs, and must get its old values,
/// whereas the next iteration of a loop must get new ones. The flow shows that it has left that code by making a request that is recorded after the checkpoint.
/// </summary>
/// <param name="checkpoint">The checkpoint.</param>
/// <param name="places">The requests that the flow's next one can follow.</param>
/// <param name="firstIteration">The requests from <c>Kept</c> to the first checkpoint.</param>
/// <param name="following">The flow's recorded requests after the checkpoint.</param>
internal sealed class SkippedCode(Request checkpoint, HashSet<int> places, List<RequestState> firstIteration, List<RequestState> following)
{
    /// <summary>The first old value that the flow has got, on the assumption that it had not reached the skipped part yet.</summary>
    private Request? assumed;

    public Request Checkpoint => checkpoint;

    /// <summary>The numbers of the checkpoints at which the flow had continued just before, as in an enclosing loop; the latest first.</summary>
    public int[] Enclosing { get; init; } = [];
    public IEnumerable<int> Places => places;
    public IEnumerable<RequestState> FirstIteration => firstIteration;
    public bool HasLeft { get; private set; }

    /// <summary>The first request that is recorded after the checkpoint, until the flow has left the code before the skipped part.</summary>
    public RequestState? Next => HasLeft ? null : following.FirstOrDefault();

    /// <summary>Returns the skipped request that the flow repeats, or null if it has left the code before the skipped part.</summary>
    /// <param name="request">The flow's request.</param>
    /// <param name="recorded">An equal request that is recorded after the checkpoint.</param>
    public RequestState? Repeated(Request request, RequestState? recorded)
    {
        if (HasLeft || Equal(request) is not { } old)
        {
            return null;
        }

        // After an unrecorded await, parallel flows arrive in any order, so the order of requests proves nothing.
        var isInOrder = request.LagMs == 0;
        if (
            recorded is null
                ? !isInOrder && !request.IsKeyed
                : !isInOrder || old != firstIteration[0] || recorded == following.FirstOrDefault()
        )
        {
            return null;
        }

        firstIteration.Remove(old);
        assumed ??= !request.IsKeyed || (request.MayBeRepeat && following.Count > 0) ? old.Request : null;
        return old;
    }

    /// <summary>Returns a question that the flow had asked after the checkpoint, if its first request there is a new one of another kind or name.</summary>
    public Request? QuestionBypassedBy(Request request, IEnumerable<RequestState> unmatched) =>
        Next is not { } next || following.Exists(state => (state.Request.Kind, state.Request.Name) == (request.Kind, request.Name))
            ? null
            : unmatched
                .FirstOrDefault(state =>
                    state is { Request.Kind: RequestKind.Question, FollowsRetry: false, IsExcused: false }
                    && state.Number >= next.Number
                    && state.CheckpointReads.IsSupersetOf(next.CheckpointReads)
                )
                ?.Request;

    /// <summary>Notes a request that repeats no skipped one. Returns the skipped request about which the history cannot tell, if there is one.</summary>
    public Request? Leave(Request request, RequestState? recorded, HashSet<RequestState> unmatched)
    {
        var wasInside = !HasLeft;
        HasLeft = true;
        if (recorded is not null)
        {
            return null;
        }

        // One value more than the history has means that an earlier request has taken this one's.
        var isSurplus =
            request is { IsNameless: true, LagMs: 0 }
            && following.Exists(unmatched.Contains)
            && following[0].Request.Identity == request.Identity;
        return (wasInside ? assumed : null) ?? (wasInside || isSurplus ? Equal(request)?.Request : null);
    }

    private RequestState? Equal(Request request) =>
        request.Kind == RequestKind.Branch
            ? null
            : firstIteration.Find(state =>
                state.Request.Identity == request.Identity
                && places.Contains(state.Request.After)
                && (!request.IsNameless || state.Request.After == request.After)
            );
}
