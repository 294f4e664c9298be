namespace Coordination.Workers;

/// <summary>
/// The replay of one scope: which recorded completion is next, and whether the code may start anything new. New entries are stored only once the replay is over,
/// so a held execution leaves no trace. The scheduler's lock guards it. This is strict replay, and a frozen policy overrides the virtual members.
/// </summary>
internal class ScopeReplay
{
    private readonly StepScheduler step;
    private readonly Queue<RequestState> ordered;
    private readonly HashSet<RequestState> undelivered;

    /// <summary>The requests that the code must make again before the replay is over.</summary>
    private readonly HashSet<RequestState> expected;

    /// <summary>The calls whose recorded completions are in <see cref="ordered"/>, and the others that have one.</summary>
    private readonly Dictionary<RequestState, PendingCall> inOrder = [];
    private readonly PriorityQueue<PendingCall, int> outOfOrder = new();

    /// <summary>The losers of races whose winners the code makes afresh. Delivering their cancellations first would let them win.</summary>
    private readonly List<PendingCall> postponed = [];
    private readonly List<HistoryEntry> staged = [];

    /// <summary>The checkpoints that a flow has not continued at, and that no recorded request follows.</summary>
    private readonly List<RequestState> unfollowed = [];

    /// <summary>The checkpoints at the ends of dropped spans that the code has not skipped yet. The replay cannot end without them.</summary>
    private readonly List<RequestState> unskipped;

    public ScopeReplay(StepScheduler step, RequestMatcher matcher)
    {
        (this.step, Matcher) = (step, matcher);
        ordered = new(Matcher.Recorded.Where(IsOrdered).OrderBy(state => state.Position));
        undelivered = [.. ordered];
        expected = [.. Matcher.Recorded.Where(IsExpected)];
        unskipped =
        [
            .. (step.Settings.Past?.Dropped.Spans ?? []).Select(span => step.History.Find(span.End.Number)!).Where(Matcher.IsUnmatched),
        ];
        IsOver = Matcher.Recorded.Count == 0;
    }

    public RequestMatcher Matcher { get; }

    /// <summary>Whether the history is used up, so that live calls may start.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Whether the code has come to the end of the history. <see cref="IsOver"/> follows when it next waits.</summary>
    public bool HasCaughtUp => IsOver || (undelivered.Count == 0 && expected.Count == 0 && unskipped.Count == 0);

    /// <summary>The number of the latest checkpoint that the code has skipped to; 0 if there is none.</summary>
    public int SkippedTo { get; private set; }

    /// <summary>How long the unrecorded work took that the replay may be repeating.</summary>
    public TimeSpan Lag =>
        TimeSpan.FromMilliseconds(
            Matcher
                .Unmatched.Where(state => !state.IsExcused)
                .Select(state => state.Request.LagMs)
                .Append(Head?.Completion?.CancelledAfterMs ?? 0)
                .Max()
        );

    /// <summary>Whether only a question may suspend a call that must not be repeated.</summary>
    public virtual bool KeepsCallsInMemory => true;

    /// <summary>The new entries that are stored if the replay comes to its end.</summary>
    protected IReadOnlyList<HistoryEntry> Staged => staged;

    /// <summary>Whether a replay that goes on without a question or a use of a shared record withdraws it at once.</summary>
    protected virtual bool WithdrawsLeftOut => true;

    /// <summary>
    /// Whether a checked replay has made a new request, and none of the missing ones followed an unrecorded await. The code is then unchanged, so waiting
    /// would only slow the test down.
    /// </summary>
    private bool HasLeftCheckedPath =>
        step.Settings.Blocked is not null
        && staged.Exists(entry => entry is Request { IsAwaited: true, IsPrompt: false, LagMs: 0 })
        && Lag == TimeSpan.Zero;

    private RequestState? Head
    {
        get
        {
            while (ordered.TryPeek(out var head) && !undelivered.Contains(head))
            {
                ordered.Dequeue();
            }

            return ordered.TryPeek(out var next) ? next : null;
        }
    }

    /// <summary>Begins the replay again for a kept execution, with its open requests and those of later executions.</summary>
    public void Extend(HashSet<RequestState> open, List<RequestState> later)
    {
        later = later.FindAll(state => !state.IsWithdrawn && !open.Contains(state));
        Matcher.Add(later);
        foreach (var state in open.Concat(later).Where(IsOrdered).OrderBy(state => state.Position))
        {
            ordered.Enqueue(state);
            undelivered.Add(state);
        }

        expected.UnionWith(later.Where(IsExpected));
        IsOver = false;
    }

    public RequestState? Match(Request request)
    {
        var found = Matcher.Match(request);
        expected.Remove(found!);
        return found;
    }

    /// <summary>Returns a new request with what the history must know about its position.</summary>
    public virtual Request Locate(Request request) => request;

    /// <summary>Whether a request must be made anew although it may have a recorded match, and why the step is held then, if it is.</summary>
    public virtual bool Supersedes(Request request, RequestState? recorded, out Nondeterminism? difference)
    {
        difference = null;
        return false;
    }

    /// <summary>Returns why the step is held if a request may repeat one that a checkpoint has skipped; null if it goes on.</summary>
    public virtual Nondeterminism? AfterCheckpoint(string checkpoint, Request skipped) =>
        Nondeterminism.AfterCheckpoint(checkpoint, skipped);

    /// <summary>Returns why the step is held for a <see cref="RequestMatcher.SkippedQuestion"/>; null if it goes on.</summary>
    public Nondeterminism? SkippedQuestion() =>
        step.Settings.HoldsSkippedQuestions
        && Matcher.SkippedQuestion is var (checkpoint, question)
        && Nondeterminism.OfSkippedQuestion(checkpoint, question) is var difference
        && !IsAccepted(difference)
            ? difference
            : null;

    /// <summary>Whether a replay that has been quiet for this long may still make the next recorded request.</summary>
    public virtual bool MayCatchUp(TimeSpan quiet) =>
        (quiet < step.Settings.Replay.MaxWait || quiet - step.Settings.Replay.MaxWait < Lag * 2) && !HasLeftCheckedPath;

    /// <summary>Whether a live call may start after the replay.</summary>
    public virtual bool MayStart(PendingCall call) => true;

    /// <summary>Returns why the step is held for calls that may not start; null while other calls can still change that.</summary>
    public virtual Nondeterminism? Blocked(List<PendingCall> blocked, IEnumerable<PendingCall> open, TimeSpan quiet) => null;

    /// <summary>Returns until when a wait inside a call that must not be repeated keeps its slot, on the execution's clock.</summary>
    /// <param name="wait">The wait.</param>
    /// <param name="until">The time that applies outside such a call.</param>
    /// <param name="halfOfCall">When half of the call's timeout has passed.</param>
    public virtual TimeSpan InPlaceUntil(Wait wait, TimeSpan until, TimeSpan halfOfCall) => until;

    /// <summary>Notes that a suspension has ended a wait inside a call that must not be repeated.</summary>
    public virtual void SuspendedInCall(string tool) { }

    /// <summary>Whether suspended code still gets the result of a call that was in flight.</summary>
    public virtual bool DeliversAfterSuspension(PendingCall call) => false;

    /// <summary>
    /// Returns why the step is held although its code has ended. An agent that returns without declaring a failure is retried, so the failed call would be made in
    /// addition to its fallback.
    /// </summary>
    /// <param name="caught">The failed calls of an agent that has returned its result.</param>
    public virtual Nondeterminism? Ended(IEnumerable<PendingCall> caught) =>
        step.Settings.IsOffline
            ? null
            : (
                from call in caught
                where call is { HasReaction: true, Error: EffectFailure { Retryable: true } failure } && step.Settings.IsUndeclared(failure)
                from act in step.History.InScope(null)
                where act.Request.IsAct && act.Number > call.Entry.CompletedAfter && act.Request.Key != call.Request.Key
                where !act.FollowsRetry && step.Settings.MayHaveActed(act.Request)
                select Nondeterminism.UndeclaredFallback(call.Request, act.Request)
            ).FirstOrDefault(difference => !IsAccepted(difference));

    /// <inheritdoc cref="RequestMatcher.Skip"/>
    public List<RequestState> Skip(RequestState read, RequestState checkpoint)
    {
        var skipped = Matcher.Skip(read, checkpoint);
        unskipped.RemoveAll(skipped.Contains);
        SkippedTo = Math.Max(SkippedTo, checkpoint.Number);
        expected.ExceptWith(skipped);
        undelivered.ExceptWith(skipped);
        skipped.ForEach(state => state.DeliveredAfter = 0);
        if (checkpoint.Completion is null)
        {
            // The worker died before it stored the completion. Without one, the next requests would look like those of a parallel flow.
            Append(new Completion(checkpoint.Number));
        }

        step.Delivered?.Invoke(checkpoint);
        return skipped;
    }

    /// <summary>Notes the checkpoints after the one at which a flow continues.</summary>
    public void PassOver(IEnumerable<RequestState> checkpoints)
    {
        if (WithdrawsLeftOut && checkpoints.Where(Matcher.IsUnmatched).ToList() is [_, ..] passed)
        {
            HashSet<int?> followed =
            [
                .. Matcher.Recorded.SelectMany(state => (int?[])[state.Request.After, state.Request.AfterCheckpoint]),
            ];
            unfollowed.AddRange(passed.Where(checkpoint => !followed.Contains(checkpoint.Number)));
        }
    }

    /// <summary>
    /// Withdraws those that the code has not saved again before a new request. That request would seem to follow them, so a later replay would
    /// continue at a state that this execution has never had.
    /// </summary>
    public void WithdrawOvertaken()
    {
        if (unfollowed.Count > 0)
        {
            var overtaken = unfollowed.FindAll(Matcher.IsUnmatched);
            Withdraw(overtaken);
            undelivered.ExceptWith(overtaken);
            unfollowed.Clear();
        }
    }

    public void Append(HistoryEntry entry)
    {
        step.History.Apply(entry);
        (IsOver ? step.Unstored : staged).Add(entry);
    }

    public void Amend(AmendmentKind kind, IEnumerable<RequestState> requests)
    {
        if (requests.Select(state => state.Number).ToArray() is { Length: > 0 } numbers)
        {
            Append(new Amendment(kind, numbers));
        }
    }

    /// <summary>Queues a call that has a recorded completion.</summary>
    public void Add(PendingCall call)
    {
        if (undelivered.Contains(call.Entry))
        {
            inOrder[call.Entry] = call;
        }
        else
        {
            outOfOrder.Enqueue(call, call.Entry.Position);
        }
    }

    /// <summary>Returns the call whose recorded completion is next, or null if the code has not requested it yet.</summary>
    public PendingCall? Next()
    {
        while (outOfOrder.TryPeek(out var loser, out _) && loser is { AwaitsCancellation: true, Entry.IsUnordered: true })
        {
            postponed.Add(outOfOrder.Dequeue());
        }

        if (TakePostponed(call => !call.AwaitsCancellation) is { } cancelled)
        {
            return cancelled;
        }

        var head = Head;
        if (outOfOrder.TryPeek(out var other, out var position) && (head is null || (position < head.Position && !other.Entry.IsUnordered)))
        {
            return outOfOrder.Dequeue();
        }

        // The code may check its token after a cancellation, so the token fires first, as it did before.
        if (head is null || !inOrder.TryGetValue(head, out var call) || call.AwaitsCancellation)
        {
            return null;
        }

        undelivered.Remove(head);
        inOrder.Remove(head);
        return call;
    }

    /// <summary>Removes and returns the first postponed cancellation that meets the condition.</summary>
    public PendingCall? TakePostponed(Predicate<PendingCall> condition)
    {
        var call = postponed.Find(condition);
        postponed.Remove(call!);
        return call;
    }

    /// <summary>Ends the replay if the history is used up.</summary>
    public bool TryEnd()
    {
        if (!IsOver && HasCaughtUp)
        {
            IsOver = true;
            step.Unstored.AddRange(staged);
            staged.Clear();
        }

        return IsOver;
    }

    /// <summary>Forgets the new requests of a replay that ends unfinished.</summary>
    public void Abandon()
    {
        if (staged.Count > 0)
        {
            step.History.Apply(new Amendment(AmendmentKind.Withdrawn, [.. staged.OfType<Request>().Select(request => request.Number)]));
            staged.Clear();
        }
    }

    /// <summary>
    /// Handles a replay that does not make the next recorded request. First, later completions may overtake that one's. If it stalls again, it may go on
    /// only if nothing outside the step depends on the requests that it has left out.
    /// </summary>
    /// <param name="ending">What the agent did, if it makes no new request.</param>
    /// <param name="hasCrashed">Whether it has thrown an exception other than a declared failure.</param>
    /// <returns>Why the step is held; null if it goes on.</returns>
    public Nondeterminism? Stalled(string ending, bool hasCrashed)
    {
        if (unskipped.Count > 0)
        {
            step.Settings.Past!.ReplayWithPast();
            return null;
        }

        if (undelivered.Count > 0)
        {
            Amend(AmendmentKind.Unordered, undelivered);
            outOfOrder.EnqueueRange(inOrder.Values.Select(call => (call, call.Entry.Position)));
            undelivered.Clear();
            inOrder.Clear();
            return null;
        }

        var (missing, added) = (Matcher.Unmatched.Where(state => !state.IsExcused).ToList(), staged.OfType<Request>().ToList());
        var newActs = added.Where(request => request.IsAct).Select(request => request.Name).ToHashSet(StringComparer.Ordinal);
        var lastTimer = missing.FindLast(state => state.Request.Kind is RequestKind.Sleep or RequestKind.Message)?.Number ?? 0;
        var held = missing.FindAll(state => state.IsRequired);
        var losesAnswer = hasCrashed && added.Count == 0 && missing.Exists(IsAnswered);
        var required =
            held.Count > 0
                ? held
                : missing.FindAll(state => IsRequired(state, newActs, lastTimer) || IsRemembered(state, added, losesAnswer));
        if (!step.Settings.IsOffline && required.Count > 0)
        {
            var first = missing.Find(state => state.Completion is not null || expected.Contains(state))!.Request;
            var actual = added.Find(request => request.Kind == first.Kind) ?? added.LastOrDefault();
            actual = added.Find(request => request.Replaces is not null) ?? actual;
            var difference = DifferenceOf(step.History.Find(actual?.Replaces ?? 0)?.Request ?? first, actual, ending, required);
            if (Holds(wasHeld: held.Count > 0) && !IsAccepted(difference))
            {
                return held.Count == 0 && Matcher.HasRacingValues ? difference.OfUnnamedBranches() : difference;
            }

            step.Settings.ReportDivergence(difference.Summary);
        }

        Amend(AmendmentKind.Excused, missing);
        Amend(
            AmendmentKind.Withdrawn,
            missing.Where(state =>
                WithdrawsLeftOut && state.Request.Kind is RequestKind.Question or RequestKind.RecordRead or RequestKind.RecordChange
            )
        );
        expected.Clear();
        return null;
    }

    /// <summary>Whether a replay that has left out required requests is held at once.</summary>
    /// <param name="wasHeld">Whether an earlier execution was held for their absence.</param>
    protected virtual bool Holds(bool wasHeld) => true;

    /// <summary>Withdraws recorded requests, so that the replay can end without them.</summary>
    protected void Withdraw(List<RequestState> requests)
    {
        Amend(AmendmentKind.Withdrawn, requests);
        expected.ExceptWith(requests);
    }

    protected Nondeterminism DifferenceOf(Request first, Request? actual, string ending, List<RequestState> required) =>
        Nondeterminism.Of(
            first,
            actual,
            ending,
            required.ConvertAll(state => state.Request with { Arguments = step.Settings.ArgumentsOf(state.Request) }),
            step.ChangedPrompts?.Between(first, actual)
        );

    protected bool IsAccepted(Nondeterminism difference) =>
        Nondeterminism.IsAnswered(step.Settings.Answers, Nondeterminism.Continue, difference.Subject);

    private static bool IsOrdered(RequestState state) => state is { Completion: not null, IsUnordered: false };

    /// <summary>A wait that follows an unrecorded await is expected too, because its event may precede that of a wait which is requested sooner.</summary>
    private bool IsExpected(RequestState state) =>
        !state.IsExcused
        && (
            state.Request is { IsAct: true } or { Kind: RequestKind.RecordChange } or { IsWait: true, LagMs: > 0 }
            || step.Settings.HasMessage(state.Request)
            || IsAnswered(state)
            || state.IsRequired
        );

    private bool IsRequired(RequestState state, HashSet<string> newActs, int lastTimer) =>
        state.Request switch
        {
            // A changed question is asked again, but only once: a text that changes in every replay would be asked forever.
            // A question about a failure that is retried has not changed. The step's attempts limit how often it is asked.
            { Kind: RequestKind.Question, Name: var id } => !state.FollowsRetry
                && IsAnswered(state)
                && step.History.Named(RequestKind.Question, id)
                    .Any(other => other is { IsWithdrawn: true, FollowsRetry: false } && IsAnswered(other)),
            // A fresh result would restart the timers after it, and a prompt that changes in every replay would be paid for without end.
            { Kind: RequestKind.Read or RequestKind.Model } request => state is { Completion: not null, FollowsRetry: false }
                && (
                    state.Number < lastTimer
                    || (
                        request.Kind == RequestKind.Model
                        && step.History.Excused.Exists(other => other is { Request.Kind: RequestKind.Model, Completion: not null })
                    )
                ),
            { Kind: RequestKind.RecordChange } => IsBuiltOn(state),
            // Clean-up after a failure does not recur when the failed call is retried.
            { IsAct: true, Name: var name } => !state.FollowsRetry || newActs.Contains(name),
            var request => step.Settings.HasMessage(request) && !state.FollowsRetry,
        };

    /// <summary>
    /// A prompt that repeats what an earlier execution has sent would grow in every replay, and have the model and a person asked again. A framework may also
    /// refuse such a prompt, and the step would then fail although a person has answered.
    /// </summary>
    private bool IsRemembered(RequestState state, List<Request> added, bool losesAnswer) =>
        state is { Request.Outline: not null, Completion: not null, FollowsRetry: false }
        && (losesAnswer || added.Exists(request => step.ChangedPrompts!.Outlines.ShowMemory(state.Request, request)));

    private bool IsAnswered(RequestState state) =>
        state.Request is { Kind: RequestKind.Question, Key: { } id }
        && (step.Settings.Answers.ContainsKey(id) || id == step.Settings.AwaitedQuestion);

    /// <summary>Whether a request that stays in the history has read the changed record.</summary>
    protected bool IsBuiltOn(RequestState change) =>
        step
            .History.Named(RequestKind.RecordRead, change.Request.Name)
            .Any(read => read.Number > change.Number && !read.IsWithdrawn && !Matcher.IsUnmatched(read));
}
