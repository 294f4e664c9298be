namespace Coordination.Workers;

/// <summary>
/// Finds the failures of a failed run's step that its continuation tries again. A failure stays if an act has followed it, because that act may have been
/// its fallback. Unless it has ended the step, it also stays if a model's answer, a person's answer, a message or a checkpoint has followed it, because
/// another result would discard them. Pure.
/// </summary>
internal sealed class OpenFailures
{
    private readonly StepHistory history = new();
    private readonly Dictionary<string, EffectState> effects;
    private readonly HashSet<string> answeredByFallback;

    /// <param name="records">The step's journal as the failed run has left it.</param>
    public OpenFailures(IReadOnlyList<JournalRecord> records)
    {
        effects = EffectHistory.Of(records);
        foreach (var entry in HistoryWriter.Read(records))
        {
            history.Apply(entry);
        }

        answeredByFallback =
        [
            .. effects
                .Values.Where(call => IsModelCall(call) && HasSucceeded(call.Key) && history.Find(call.Key) is null)
                .Select(call => call.ArgsHash),
        ];
        var inScopes = history.Requests.Where(state => !state.IsWithdrawn).GroupBy(state => state.Request.Scope);
        Requests = inScopes.SelectMany(OpenIn).ToDictionary(state => state.Number);
    }

    /// <summary>The requests that are tried again, by number.</summary>
    public IReadOnlyDictionary<int, RequestState> Requests { get; }

    /// <summary>The entries that remove these failures from the history. New code may make other calls in place of the effects that did not happen.</summary>
    public IEnumerable<Amendment> Amendments
    {
        get
        {
            var seen = Requests.Values.Where(state => state.Completion is not null).ToList();
            var rejected = history
                .Requests.Where(state => !state.IsWithdrawn)
                .GroupBy(state => state.Request.Scope)
                .SelectMany(LastRejected)
                .ToList();
            var later = seen.Concat(rejected)
                .GroupBy(state => state.Request.Scope, state => state.CompletedAfter)
                .Select(scope => (scope.Key, Since: scope.Min()))
                .SelectMany(scope => history.InScope(scope.Key).Where(state => state.Number > scope.Since));
            var notDone = Requests.Values.Where(state =>
                state is { Request.Kind: RequestKind.Effect, IsExcused: false } && !HasActed(state)
            );
            Amendment[] all =
            [
                Of(AmendmentKind.Retry, seen),
                Of(AmendmentKind.FollowsRetry, later),
                Of(AmendmentKind.Excused, notDone),
                Of(AmendmentKind.Recheck, rejected),
            ];
            return all.Where(amendment => amendment.Requests.Length > 0);

            static Amendment Of(AmendmentKind kind, IEnumerable<RequestState> states) =>
                new(kind, [.. states.Select(state => state.Number)]);
        }
    }

    /// <summary>
    /// Whether a request may make a failed call again. Fixed code makes a new request if it passes other arguments. A model's request has several keys,
    /// and a fallback may have answered it.
    /// </summary>
    public bool Reopens(int request, string key) =>
        (Requests.ContainsKey(request) || (request > history.LastNumber && Requests.Values.Any(state => state.Request.Key == key)))
        && effects.GetValueOrDefault(key) is { } call
        && call is { Status: EffectStatus.Failed or EffectStatus.Retryable } or { Status: EffectStatus.NotDone, Code: not null }
        && !(IsModelCall(call) && answeredByFallback.Contains(call.ArgsHash));

    public bool HasChildRun(string name) => history.Named(RequestKind.ChildRun, name).Count > 0;

    private IEnumerable<RequestState> OpenIn(IEnumerable<RequestState> scope)
    {
        var lastAct = scope.Where(HasActed).Select(state => state.Number).DefaultIfEmpty().Max();
        var lastResult = scope.Where(HasLastingResult).Select(state => state.Number).DefaultIfEmpty().Max();
        // The worker has already removed the completion of the failure that ended the step.
        return scope.Where(state =>
            HasFailed(state)
            && !(lastAct > state.FirstCompletedAfter)
            && !(state.Completion is not null && lastResult > state.CompletedAfter)
        );
    }

    /// <summary>Returns the rejected answers that nothing builds on. A corrected check may accept them.</summary>
    private IEnumerable<RequestState> LastRejected(IEnumerable<RequestState> scope) =>
        scope.Reverse().TakeWhile(state => IsRejected(state) || !(HasActed(state) || HasLastingResult(state))).Where(IsRejected);

    private static bool IsRejected(RequestState state) => state.Verdict?.Problem is not null;

    private bool HasFailed(RequestState state) =>
        state.Completion is null or { Threw: true, CancelledAfterMs: null }
        && state.Request switch
        {
            { Kind: RequestKind.Effect or RequestKind.Read or RequestKind.Model } call => !HasSucceeded(call.Key),
            // The step's own time limit has cancelled such a child run.
            { Kind: RequestKind.ChildRun, Name: var name } => !history
                .Named(RequestKind.ChildRun, name)
                .Any(one => one.Request.CancelsChild),
            _ => false,
        };

    /// <summary>Any child run, submission or message counts, and so does a failed effect whose function has acted through its context.</summary>
    private bool HasActed(RequestState state) =>
        state.Request switch
        {
            { Kind: RequestKind.Effect or RequestKind.Read, Key: { } key } => (
                effects.TryGetValue(key, out var effect) && PerformedEffects.MayHaveActed(effect)
            ) || history.InScope(key).Any(inner => inner.Request.Key != key && HasActed(inner)),
            var request => request.IsAct,
        };

    private bool HasLastingResult(RequestState state) =>
        state.Request.Kind is RequestKind.Model or RequestKind.Question or RequestKind.Message or RequestKind.Checkpoint
        && (state.Completion is { Threw: false } || HasSucceeded(state.Request.Key));

    private bool HasSucceeded(string? key) => key is not null && effects.GetValueOrDefault(key)?.Status == EffectStatus.Succeeded;

    private static bool IsModelCall(EffectState call) => JournalKind.IsModelCall(call.Tool);
}
