using Identity = (Coordination.Workers.RequestKind, string, string?, string?);

namespace Coordination.Workers;

/// <summary>
/// Finds the recorded request that the code of one scope is making again. Equal requests match in their recorded order, first among those that follow the same
/// request of their flow. A nameless request matches only there. Pure, and not thread safe.
/// </summary>
internal class RequestMatcher
{
    private readonly StepScheduler step;
    private readonly List<RequestState> recorded = [];
    private readonly HashSet<RequestState> unmatched = [];
    private readonly Dictionary<(int After, Identity), Queue<RequestState>> byPlace = [];
    private readonly Dictionary<Identity, Queue<RequestState>> byIdentity = [];

    /// <summary>For each place at which a flow can stand after it has read a checkpoint, the code that the flow skips.</summary>
    private readonly Dictionary<int, SkippedCode> skips = [];

    /// <summary>Whether a person has decided that changed prompts and reads get their recorded results.</summary>
    private readonly bool keepsAnswers;

    /// <summary>Whether a person has decided that every call after a checkpoint is a new one.</summary>
    private readonly bool ignoresSkipped;

    /// <inheritdoc cref="AgentOptions.KeepModelAnswers"/>
    private readonly bool keepsModelAnswers;

    /// <summary>The recorded prompts that an earlier execution has matched with changed ones.</summary>
    private readonly HashSet<RequestState> keptEarlier = [];

    /// <summary>For each changed request, the earlier forms whose results it has got.</summary>
    private readonly Dictionary<Identity, HashSet<Identity>> earlierForms = [];
    private readonly ChangedRequests changed;

    /// <summary>The recorded prompt without an answer whose place the latest request takes.</summary>
    private RequestState? superseded;

    public RequestMatcher(StepScheduler step, string? scope)
    {
        keepsAnswers = Nondeterminism.IsAnswered(step.Settings.Answers, Nondeterminism.KeepAnswers);
        ignoresSkipped = Nondeterminism.IsAnswered(step.Settings.Answers, Nondeterminism.Continue, Nondeterminism.CheckpointSubject);
        (this.step, keepsModelAnswers) = (step, step.Settings.KeepsModelAnswers);
        changed = new ChangedRequests(state => unmatched.Contains(state) && !state.IsWithdrawn && MayBeKept(state));
        var ofScope = scope is null ? step.History.LoadedIn(null) : step.History.InScope(scope);
        Add([.. ofScope.Where(state => !state.IsWithdrawn)]);
    }

    public IReadOnlyList<RequestState> Recorded => recorded;

    /// <summary>The requests that the code has neither made again nor skipped, oldest first.</summary>
    public IEnumerable<RequestState> Unmatched => unmatched.Where(state => !state.IsWithdrawn).OrderBy(state => state.Number);

    public bool HasUnmatched => unmatched.Count > 0;

    /// <summary>Whether equal requests for values have one position and follow unrecorded awaits, so that only their order of arrival tells them apart.</summary>
    public bool HasRacingValues =>
        recorded
            .Where(state => state.Request is { Kind: RequestKind.Value, LagMs: > 0 })
            .CountBy(state => (state.Request.After, state.Request.Identity))
            .Any(equal => equal.Value > 1);

    /// <summary>Set once the history cannot tell whether a request repeats a skipped one: the checkpoint's name, and the skipped request.</summary>
    public (string Checkpoint, Request Request)? Ambiguity { get; private set; }

    /// <summary>Set once a flow has gone on from a checkpoint without a question that it had asked after saving it.</summary>
    public (string Checkpoint, Request Question)? SkippedQuestion { get; private set; }

    /// <inheritdoc cref="Request.AfterCheckpoint"/>
    public int? CheckpointAt(int place) => skips.GetValueOrDefault(place)?.Checkpoint.Number;

    /// <inheritdoc cref="ChangedRequests.TakeEqualTo"/>
    public int[]? TakeKeptEquals(Request request) => changed.TakeEqualTo(request);

    /// <inheritdoc cref="superseded"/>
    public RequestState? TakeSuperseded() => Interlocked.Exchange(ref superseded, null);

    /// <summary>Adds recorded requests, oldest first.</summary>
    public void Add(List<RequestState> states)
    {
        recorded.AddRange(states);
        unmatched.UnionWith(states);
        changed.Add(states);
        foreach (var state in states)
        {
            foreach (var number in state.Request.KeptEquals ?? [])
            {
                var kept = step.History.Find(number)!;
                keptEarlier.Add(kept);
                earlierForms.GetOrAdd(state.Request.Identity).Add(kept.Request.Identity);
                Index(kept, state.Request.Identity);
            }

            Index(state, state.Request.Identity);
        }

        void Index(RequestState state, Identity identity)
        {
            byPlace.GetOrAdd((state.Request.After, identity)).Enqueue(state);
            byIdentity.GetOrAdd(identity).Enqueue(state);
            if (state.Request.AfterCheckpoint is { } checkpoint)
            {
                byPlace.GetOrAdd((checkpoint, identity)).Enqueue(state);
            }
        }
    }

    public bool IsUnmatched(RequestState state) => unmatched.Contains(state);

    /// <summary>Returns the equal request that <see cref="Match"/> would certainly return, and changes nothing; null if that needs more than its hash.</summary>
    public RequestState? Peek(Request request)
    {
        var skip = skips.GetValueOrDefault(request.After);
        return skip is { HasLeft: false } && skip.FirstIteration.Any(state => state.Request.Identity == request.Identity) ? null
            : AtPlace(request, skip) is { } found && found.Request.Hash == request.Hash ? found
            : null;
    }

    /// <summary>Returns the recorded request, or null if the request is new.</summary>
    public virtual RequestState? Match(Request request)
    {
        superseded = null;
        var skip = request.Kind == RequestKind.CheckpointRead ? null : skips.GetValueOrDefault(request.After);
        var found = AtPlace(request, skip);
        if (found is null && skip?.Next is { } next && IsFormOf(next.Request, request))
        {
            // After a rollback, an iteration's prompt can equal the skipped one of the first iteration again.
            found = Changed(request);
        }

        if (skip?.Repeated(request, found) is { } repeated)
        {
            return repeated;
        }

        found ??= AtOtherPosition(request);
        found ??= Changed(request);
        if (found is null && skip is { HasLeft: false } && skip.QuestionBypassedBy(request, Unmatched) is { } question)
        {
            SkippedQuestion ??= (skip.Checkpoint.Name, question);
        }

        if (skip?.Leave(request, found, unmatched) is { } ambiguous)
        {
            Ambiguity ??= (skip.Checkpoint.Name, ambiguous);
        }

        if (found is not null && request.IsPrompt && found.Request.Hash != request.Hash)
        {
            NoteKeptAnswer(found, request);
        }

        unmatched.Remove(found!);
        return found;
    }

    /// <summary>
    /// Whether a flow can continue at a checkpoint. If not, it continues at the one before, as if its worker had died a moment earlier. That is needed in two cases:
    /// 1. the worker died before it stored what followed, so a new iteration's values could not be told from the first iteration's;
    /// 2. the flow ends at the checkpoint beside a parallel one, and would now end at once and win every race.
    /// </summary>
    public bool CanSkip(RequestState read, RequestState checkpoint)
    {
        if (checkpoint.Completion is null || recorded[^1].Number <= checkpoint.CompletedAfter)
        {
            if (Between(read, checkpoint).Exists(state => state.Request is { IsKeyed: false, Kind: not RequestKind.Checkpoint }))
            {
                return false;
            }
        }

        return KeepsRaces(read, checkpoint);
    }

    /// <summary>Returns the recorded request that a request repeats although it follows another request of its flow.</summary>
    protected virtual RequestState? AtOtherPosition(Request request) => request.IsNameless ? null : FirstEqual(request);

    protected RequestState? FirstEqual(Request request) => First(byIdentity.GetValueOrDefault(request.Identity), request);

    /// <summary>Whether the result of a recorded read or prompt may still go to a changed one.</summary>
    protected virtual bool MayBeKept(RequestState state) => !state.IsUnordered;

    /// <summary>Whether skipping to the checkpoint leaves the winners of races as they were.</summary>
    protected virtual bool KeepsRaces(RequestState read, RequestState checkpoint)
    {
        // The flow may have skipped earlier loops too, so a race counts even if it was decided before this loop began.
        return !checkpoint.CheckpointReads.Contains(read.Number)
            || GoesOn(read.Number)
            || checkpoint.CheckpointReads.All(first => GoesOn(first) || !HasParallelFlow(first));

        bool GoesOn(int first) =>
            recorded.Exists(state => state.Number > checkpoint.Number && state.Request.IsAwaited && state.CheckpointReads.Contains(first));

        bool HasParallelFlow(int first) =>
            recorded.Exists(state =>
                !state.CheckpointReads.Contains(first)
                && Math.Max(state.Number, state.CompletedAfter) >= first
                && (checkpoint.Completion is null || state.Number <= checkpoint.CompletedAfter)
            );
    }

    /// <summary>Returns the requests that a flow would skip by continuing at a checkpoint.</summary>
    /// <param name="read">The flow's call of <c>Kept</c>.</param>
    /// <param name="checkpoint">The call of <c>KeepAsync</c> whose value it gets.</param>
    private List<RequestState> Between(RequestState read, RequestState checkpoint)
    {
        // An async helper that calls Kept leaves no trace in its caller's flow, so parallel flows cannot be told apart then.
        var isOneFlow = checkpoint.CheckpointReads.Contains(read.Number);
        var first = read.Number < checkpoint.Number ? read.Number : 0;
        return
        [
            .. Unmatched.Where(state =>
                state.Number > first
                && state.Number <= checkpoint.Number
                && state.Request.Kind != RequestKind.CheckpointRead
                && (!isOneFlow || state.CheckpointReads.Contains(read.Number))
            ),
        ];
    }

    /// <summary>Continues the flow of <paramref name="read"/> at the checkpoint, and returns the requests that it skips.</summary>
    public List<RequestState> Skip(RequestState read, RequestState checkpoint)
    {
        var skipped = Between(read, checkpoint);
        unmatched.ExceptWith(skipped);
        var before = skips.GetValueOrDefault(read.Request.After) is { HasLeft: false } pending ? pending : null;
        if (before?.Checkpoint.Number > checkpoint.Number)
        {
            skips[read.Number] = before;
            return skipped;
        }

        HashSet<int> places = [read.Number, .. skipped.Select(state => state.Number), .. before?.Places ?? []];
        places.UnionWith(checkpoint.CheckpointReads.Contains(read.Number) ? [] : [read.Request.After]);
        var firstIteration = skipped.TakeWhile(state => state.Request.Kind != RequestKind.Checkpoint);
        var skip = new SkippedCode(
            checkpoint.Request,
            places,
            ignoresSkipped ? [] : [.. before?.FirstIteration ?? [], .. firstIteration],
            [.. Unmatched.Where(state => state.Number > checkpoint.Number && places.Contains(state.Request.After))]
        )
        {
            Enclosing = before is null ? [] : [before.Checkpoint.Number, .. before.Enclosing],
        };
        foreach (var place in places)
        {
            skips[place] = skip;
        }

        return skipped;
    }

    /// <summary>Returns the equal request that is recorded at the flow's place, or after the checkpoint at which the flow has continued.</summary>
    private RequestState? AtPlace(Request request, SkippedCode? skip)
    {
        var found = skip is null ? null : First(byPlace.GetValueOrDefault((skip.Checkpoint.Number, request.Identity)), request);
        foreach (var checkpoint in skip?.Enclosing ?? [])
        {
            found ??= First(byPlace.GetValueOrDefault((checkpoint, request.Identity)), request);
        }

        // Equal requests at one place keep their order, although the executions that made them had continued at different checkpoints.
        var atPlace = First(byPlace.GetValueOrDefault((request.After, request.Identity)), request);
        if (found is null || (found.Request.After == request.After && atPlace?.Number > skip?.Checkpoint.Number))
        {
            found = atPlace;
        }

        return found;
    }

    private RequestState? First(Queue<RequestState>? candidates, Request request)
    {
        while (candidates?.TryPeek(out var head) is true && !unmatched.Contains(head))
        {
            candidates.Dequeue();
        }

        return candidates?.FirstOrDefault(state =>
            unmatched.Contains(state)
            && !state.IsWithdrawn
            && (request.Model is null || request.Model == state.Request.Model || keptEarlier.Contains(state))
        );
    }

    /// <summary>Whether a request equals a recorded one, or an earlier form of it.</summary>
    private bool IsFormOf(Request later, Request request)
    {
        HashSet<Identity> forms = [later.Identity];
        var open = new Queue<Identity>(forms);
        while (open.TryDequeue(out var form))
        {
            foreach (var earlier in (earlierForms.GetValueOrDefault(form) ?? []).Where(forms.Add))
            {
                open.Enqueue(earlier);
            }
        }

        return forms.Contains(request.Identity);
    }

    /// <summary>Returns the recorded request whose result a changed read or prompt gets, if the defaults, a person or the agent's option allow that.</summary>
    private RequestState? Changed(Request request)
    {
        if (unmatched.Count == 0)
        {
            return null;
        }

        var checkpoint = CheckpointAt(request.After);
        if (keepsAnswers || (keepsModelAnswers && request.IsPrompt))
        {
            return changed.Take(request, checkpoint, inAnyForm: keepsAnswers);
        }

        return request.Prompt is null ? null : changed.TakeSimilar(request, checkpoint, step.ChangedPrompts!, out superseded);
    }

    /// <summary>Notes that a prompt gets the answer to another one. A person who has decided that needs no mark.</summary>
    private void NoteKeptAnswer(RequestState found, Request request)
    {
        if (keepsAnswers)
        {
            return;
        }

        if (keepsModelAnswers)
        {
            step.Settings.Warn($"The prompt of request {found.Number} has changed, and the agent's option has kept its recorded answer.");
        }
        else
        {
            step.ChangedPrompts?.NoteKept(found, request);
        }
    }
}
