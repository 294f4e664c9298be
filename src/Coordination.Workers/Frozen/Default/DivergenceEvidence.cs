namespace Coordination.Workers;

/// <summary>
/// Decides whether a call may start although the replay has left out recorded requests. A throttled branch that has not made its request
/// yet looks like one that never will, so the call is held only on evidence that it repeats or contradicts one of them. Pure.
/// </summary>
internal sealed class DivergenceEvidence(StepHistory history, DefaultMatcher matcher, string? scope, SchedulerSettings settings)
{
    /// <summary>The reads and model calls that this execution has made in place of completed ones.</summary>
    public IEnumerable<RequestState> FreshResults =>
        Made.Where(state => state.Request.Kind is RequestKind.Read or RequestKind.Model && Replaced(state.Request) is not null);

    private IEnumerable<RequestState> Made => history.InScope(scope).Where(state => !state.IsWithdrawn && !matcher.IsUnmatched(state));

    /// <summary>Returns the first difference and the recorded requests that the call must wait for; null if it may start.</summary>
    public Finding? Against(Request call)
    {
        if (!matcher.HasUnmatched || !(call.IsAct || call.Kind is RequestKind.Question or RequestKind.Read))
        {
            return null;
        }

        var missing = matcher.Unmatched.Where(state => state.Number < call.Number).ToList();
        var acts = missing.FindAll(state => state is { Request.IsAct: true, FollowsRetry: false } && settings.MayHaveActed(state.Request));
        var replaced = Replaced(call);
        if (missing.Find(state => Conflicts(state.Request, call)) is { } conflicting)
        {
            return Describe(conflicting, call, [conflicting]);
        }

        // A text that changes in every replay would be asked forever.
        if (IsAnswered(replaced) && IsAnswered(Replaced(replaced!.Request)))
        {
            return Describe(replaced, call, [replaced]);
        }

        if (acts.Count == 0 || call.Kind == RequestKind.Read || IsForReplayGuard(call, acts))
        {
            return null;
        }

        return
            FollowsFreshResult(acts)
            || MayHaveForeignValue(call, acts)
            || (replaced is not null && Contradicts(call, replaced.Request, acts))
            ? Describe(replaced ?? acts[0], call, acts)
            : null;
    }

    private static bool FollowUnrecordedAwaits(Request one, Request other) => one.LagMs > 0 && other.LagMs > 0;

    private Finding Describe(RequestState expected, Request actual, List<RequestState> required) =>
        FreshResults.FirstOrDefault()?.Request is { } fresh
            ? new(Replaced(fresh)!.Request, fresh, required)
            : new(expected.Request, actual, required);

    private RequestState? Replaced(Request request) =>
        request.Replaces is { } number && history.Find(number) is { IsWithdrawn: false } state && matcher.IsUnmatched(state) ? state : null;

    private bool IsAnswered(RequestState? state) =>
        state?.Request is { Kind: RequestKind.Question, Key: { } id } && settings.Answers.ContainsKey(id);

    /// <summary>Whether the call has the key or the name of an earlier request, with other arguments.</summary>
    private bool Conflicts(Request earlier, Request call) =>
        (earlier.Kind, earlier.Name, earlier.Key) == (call.Kind, call.Name, call.Key)
        && earlier.Hash != call.Hash
        && settings.MayHaveActed(earlier);

    /// <summary>Whether <see cref="ReplayGuard"/> asks a person about the call, or has asked about the same divergence.</summary>
    private bool IsForReplayGuard(Request call, List<RequestState> acts) =>
        FreshResults.Any(fresh => fresh is { Request.Kind: RequestKind.Model, Completion.Threw: false })
        && (
            acts.Exists(act =>
                act.Request.Kind == call.Kind
                && call.Kind == RequestKind.Effect
                && JournalKind.NameOfTool(act.Request.Name) == JournalKind.NameOfTool(call.Name)
            )
            || (
                acts.TrueForAll(act => act.Request.Kind == RequestKind.Effect)
                && settings.Answers.Keys.Any(id => id.StartsWith(ReplayGuard.QuestionPrefix, StringComparison.Ordinal))
            )
        );

    private bool FollowsFreshResult(List<RequestState> acts) =>
        FreshResults.Any(fresh =>
            fresh.Number > acts[0].Number
            && (fresh.Request.Kind == RequestKind.Model || !FollowUnrecordedAwaits(fresh.Request, Replaced(fresh.Request)!.Request))
        );

    /// <summary>Equal requests match in their order of arrival, which an unrecorded await can change.</summary>
    private bool MayHaveForeignValue(Request call, List<RequestState> acts)
    {
        var requests = history.InScope(scope).Where(state => !state.IsWithdrawn && state.Request.Branch == call.Branch).ToList();
        var hasUnrecordedAwait = matcher.HasLagged || requests.Exists(state => state.Request.LagMs > 0);
        var lastAct = acts.FindLast(act => act.Request.Branch == call.Branch)?.Number;
        return requests
            .Where(state =>
                state.Request
                    is {
                        IsKeyed: false,
                        Kind: RequestKind.Value or RequestKind.Message or RequestKind.Model or RequestKind.Read or RequestKind.RecordRead
                    }
            )
            .GroupBy(state => state.Request.Identity)
            .Where(equal => equal.First().Number < lastAct && !equal.All(matcher.IsUnmatched))
            .Any(equal =>
                equal.First().Request.Name == nameof(AgentContext.NewId)
                    ? hasUnrecordedAwait || equal.Any(matcher.IsUnmatched)
                    : hasUnrecordedAwait && equal.Count() > 1
            );
    }

    /// <summary>Whether the call cannot be that of another branch, which a throttle has admitted in place of the recorded one.</summary>
    private bool Contradicts(Request call, Request replaced, List<RequestState> acts)
    {
        if (acts[^1].Number < replaced.Number)
        {
            return false;
        }

        if (Made.Any(state => state.Request.Kind == RequestKind.Branch))
        {
            return true;
        }

        if (call.Kind is RequestKind.Command or RequestKind.Question && call.Name == replaced.Name)
        {
            return !FollowUnrecordedAwaits(call, replaced);
        }

        // An unrecorded await has given a race another winner. One that had ended before the code awaited it leaves no lag,
        // whereas a throttle leaves some wherever it admits a branch.
        if (call.LagMs + replaced.LagMs == 0)
        {
            return !matcher.HasLagged
                && !matcher.Recorded.Any(state => state.Number < replaced.Number && state.Request.LagMs > 0)
                && Made.Any(other => other.Number < replaced.Number && Overlaps(other, call) != Overlaps(other, replaced));
        }

        return (!FollowUnrecordedAwaits(call, replaced) || call.Name != replaced.Name)
            && Made.Any(other => Overlaps(other, call) || Overlaps(other, replaced))
            && !IsOfFanOut(replaced.LagMs > 0 ? replaced : call);
    }

    /// <summary>Whether another branch has begun with the same tool at the same position.</summary>
    private bool IsOfFanOut(Request request) =>
        Made.Any(other =>
            other.Number != request.Number
            && other.Request.LagMs > 0
            && (other.Request.After, other.Request.Name) == (request.After, request.Name)
        );

    /// <summary>Whether the other call was open when the request was first made.</summary>
    private bool Overlaps(RequestState other, Request request) =>
        other.Request.IsAwaited
        && other.Number < request.Number
        && !((request.Number > matcher.Recorded[^1].Number ? other.DeliveredAfter : other.FirstCompletedAfter) < request.Number);

    /// <param name="Expected">The first recorded request that the replay has not made.</param>
    /// <param name="Actual">What it has requested instead.</param>
    /// <param name="Required">The recorded requests without which the call must not start.</param>
    internal sealed record Finding(Request Expected, Request Actual, List<RequestState> Required);
}
