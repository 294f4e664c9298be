using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>A request, and what later entries of the history say about it.</summary>
internal sealed class RequestState(Request request, ImmutableHashSet<int> checkpointReads)
{
    public Request Request => request;
    public int Number => request.Number;

    /// <summary>The calls of <c>Kept</c> that precede the request in its flow.</summary>
    public ImmutableHashSet<int> CheckpointReads => checkpointReads;

    /// <summary>The time limits that enclose the request, including itself. The end of a limit's block restores the flow before it.</summary>
    public ImmutableList<RequestState> Limits { get; set; } = [];
    public Completion? Completion { get; set; }
    public AnswerVerdict? Verdict { get; set; }

    /// <summary>What this execution has requested. It is set only where a hold or a check may have to show it.</summary>
    public Func<JsonNode?>? Content { get; set; }

    /// <summary>Orders the completions of the step.</summary>
    public int Position { get; set; }

    /// <summary>The number of the step's last request at the time of the completion.</summary>
    public int CompletedAfter { get; set; }

    /// <summary>The same for the first delivery of the completion.</summary>
    public int? FirstCompletedAfter { get; set; }

    /// <summary>The same for this execution's delivery; null until then.</summary>
    public int? DeliveredAfter { get; set; }
    public RequestState? ReplacedBy { get; set; }
    public bool IsReplaced => ReplacedBy is { IsWithdrawn: false };
    public bool IsPinned { get; set; }
    public bool IsRequired { get; set; }
    public bool IsUnordered { get; set; }
    public bool FollowsRetry { get; set; }
    public bool IsExcused { get; set; }

    /// <summary>The last request of the path that a replay has left by excusing this one; null if the request has ended since.</summary>
    public int? ExcusedAfter { get; set; }
    public bool IsWithdrawn { get; set; }
}

/// <summary>
/// Folds the entries of a step's history into the state of each request. Not thread safe. A member that could return a request of the
/// <see cref="DroppedPast"/> recalls it first, unless its name has <c>Loaded</c>. Dropped requests have ended, and the replay has skipped them.
/// </summary>
/// <param name="past">Null if the whole history is loaded.</param>
/// <param name="recall">Loads the dropped requests.</param>
internal sealed class StepHistory(DroppedPast? past = null, Func<List<RequestState>>? recall = null)
{
    private readonly Dictionary<string, Request> byBody = new(StringComparer.Ordinal);
    private Dictionary<int, RequestState> requests = [];
    private Dictionary<string, List<RequestState>> byScope = new(StringComparer.Ordinal);
    private Dictionary<(RequestKind, string), List<RequestState>> byName = [];
    private List<Request> acts = [];
    private Dictionary<string, RequestState> byKey = new(StringComparer.Ordinal);
    private int lastCompleted;

    /// <summary>Null once the history has all requests.</summary>
    public DroppedPast? Past { get; private set; } = past;

    /// <summary>The step's last request at the time of its last index. A new entry should not build on an earlier one, which may have been dropped.</summary>
    public int IndexedAt { get; set; }

    /// <summary>The number of entries.</summary>
    public int Length { get; private set; }

    /// <summary>The number of requests, without those that a diverging replay makes anew each time.</summary>
    public int Progress { get; private set; }
    public int LastNumber { get; private set; }

    /// <summary>The last request that may have changed the outside world.</summary>
    public Request? LastAct => acts.LastOrDefault();

    /// <summary>The requests that may have changed the outside world, in order.</summary>
    public IReadOnlyList<Request> Acts => Whole(isNeeded: true).acts;

    /// <summary>Returns those of them that follow a request, the latest first.</summary>
    public IEnumerable<Request> ActsAfter(int number)
    {
        var all = Whole(Past?.Spans[^1].End.Number > number).acts;
        return Enumerable.Range(1, all.Count).Select(back => all[^back]).TakeWhile(act => act.Number > number);
    }

    /// <summary>The number of the step's last request at the time of the last finished wait, after which a read may have another result.</summary>
    public int LastWait { get; private set; }

    public List<RequestState> Excused { get; } = [];

    /// <summary>The names of the child runs that have left acts, that have acted within a time limit, or that the code has stopped waiting for.</summary>
    public SortedSet<string> DoubtfulChildren { get; } = new(StringComparer.Ordinal);

    public IEnumerable<RequestState> Requests => Whole(isNeeded: true).LoadedRequests;

    public IEnumerable<RequestState> LoadedRequests => requests.Values;

    public RequestState? Find(int number) => Whole(Past?.SpanOf(number) is not null).requests.GetValueOrDefault(number);

    /// <summary>Returns the first request to which the key was allocated.</summary>
    public RequestState? Find(string key) => Whole(IsDropped(key)).FindLoaded(key);

    public RequestState? FindLoaded(string key) => byKey.GetValueOrDefault(key);

    /// <summary>Whether any request has a <see cref="Request.Body"/>.</summary>
    public bool HasLoadedBodies => byBody.Count > 0;

    /// <summary>Whether any loaded request has asked for an answer that is checked.</summary>
    public bool HasCheckedAnswers { get; private set; }

    /// <summary>Returns the first request with this <see cref="BodyDigest.Value"/>.</summary>
    public Request? FindLoadedByBody(string digest) => byBody.GetValueOrDefault(digest);

    /// <summary>Returns the first number, from the given one on, whose key no request has. The used numbers must be consecutive.</summary>
    public int FirstUnused(int from, Func<int, string> keyOf)
    {
        for (var number = from; ; number++)
        {
            number = Past?.Names.NextAbsent(number, keyOf) ?? number;
            if (!byKey.ContainsKey(keyOf(number)))
            {
                return number;
            }
        }
    }

    public IReadOnlyList<RequestState> InScope(string? scope) => Whole(scope is null || IsDropped(scope)).LoadedIn(scope);

    public IReadOnlyList<RequestState> LoadedIn(string? scope) => byScope.GetValueOrDefault(scope ?? "") ?? [];

    public IReadOnlyList<RequestState> Named(RequestKind kind, string name) =>
        Whole(Past?.Names.Has(kind, name) is true).LoadedNamed(kind, name);

    public IReadOnlyList<RequestState> LoadedNamed(RequestKind kind, string name) => byName.GetValueOrDefault((kind, name)) ?? [];

    /// <summary>Loads the dropped requests. It builds new collections, because a caller may be enumerating the old ones.</summary>
    public void Recall()
    {
        if (Past is null)
        {
            return;
        }

        Past = null;
        var all = recall!().Concat(requests.Values).OrderBy(state => state.Number).ToList();
        (requests, byScope, byName, acts, byKey) = ([], new(StringComparer.Ordinal), [], [], new(StringComparer.Ordinal));
        all.ForEach(Index);
    }

    public void Apply(HistoryEntry entry)
    {
        Length++;
        switch (entry)
        {
            case Request request:
                Add(request);
                break;
            case DroppedSpan span:
                Add(span.End);
                acts.AddRange(span.LastAct is { } act ? [act] : []);
                (Length, LastWait) = (span.Length, span.LastWait);
                Progress += span.End.Number - span.Start - 1;
                break;
            case Completion completion when Find(completion.Request) is { } state:
                (state.Completion, state.Position, state.CompletedAfter, state.IsUnordered) = (completion, Length, LastNumber, false);
                state.FirstCompletedAfter ??= LastNumber;
                (state.ExcusedAfter, lastCompleted) = (null, Math.Max(lastCompleted, state.Number));
                LastWait = state.Request.IsWait ? LastNumber : LastWait;
                if (
                    state.Request.Kind == RequestKind.ChildRun
                    && completion is { Value: not null } or { CancelledAfterMs: not null } or { IsUnseen: true }
                )
                {
                    DoubtfulChildren.Add(state.Request.Name);
                }

                break;
            case AnswerVerdict verdict when Find(verdict.Request) is { } judged:
                (judged.Verdict, HasCheckedAnswers) = (verdict, true);
                break;
            case Amendment amendment:
                // The requests of the new path have not started yet.
                int? excusedAfter = amendment.Kind == AmendmentKind.Excused ? amendment.Requests.Append(lastCompleted).Max() : null;
                foreach (var state in amendment.Requests.Select(Find).OfType<RequestState>())
                {
                    state.ExcusedAfter ??= excusedAfter;
                    Amend(state, amendment.Kind);
                }

                break;
        }
    }

    private void Amend(RequestState state, AmendmentKind kind)
    {
        Excused.AddRange(kind == AmendmentKind.Excused ? [state] : []);
        state.Completion = kind == AmendmentKind.Retry ? null : state.Completion;
        state.Verdict = kind == AmendmentKind.Recheck ? null : state.Verdict;
        state.FollowsRetry |= kind == AmendmentKind.FollowsRetry;
        state.IsUnordered |= kind == AmendmentKind.Unordered;
        (state.IsExcused, state.IsRequired) = kind switch
        {
            AmendmentKind.Excused => (true, false),
            AmendmentKind.Required => (false, true),
            _ => (state.IsExcused, state.IsRequired),
        };
        state.IsPinned |= kind == AmendmentKind.Pinned;
        state.IsWithdrawn |= kind == AmendmentKind.Withdrawn;
    }

    private void Add(Request request)
    {
        var reads = Find(request.After)?.CheckpointReads ?? [];
        var state = new RequestState(request, request.Kind == RequestKind.CheckpointRead ? reads.Add(request.Number) : reads);
        var limits = Find(request.After)?.Limits ?? [];
        state.Limits = request.IsTimeLimit ? limits.Add(state) : limits;
        Find(request.Replaces ?? 0)?.ReplacedBy = state;
        Progress += request.Origin is null || request.IsAct ? 1 : 0;
        LastNumber = Math.Max(LastNumber, request.Number);
        Index(state);
    }

    private void Index(RequestState state)
    {
        var request = state.Request;
        requests[request.Number] = state;
        HasCheckedAnswers |= request.IsChecked is true || state.Verdict is not null;
        byScope.GetOrAdd(request.Scope ?? "").Add(state);
        byName.GetOrAdd((request.Kind, request.Name)).Add(state);
        if (request.Body is { Value: { } digest, Subject: not null })
        {
            byBody.TryAdd(digest, request);
        }

        // A second request of one key makes no call.
        if ((request.Key is not { } key || (!IsDropped(key) && byKey.TryAdd(key, state))) && request.IsAct)
        {
            acts.Add(request);
        }
    }

    private bool IsDropped(string key) => Past?.Names.Has(key) is true;

    private StepHistory Whole(bool isNeeded)
    {
        if (isNeeded)
        {
            Recall();
        }

        return this;
    }
}

internal static class DictionaryExtensions
{
    public static TValue GetOrAdd<TKey, TValue>(this Dictionary<TKey, TValue> values, TKey key)
        where TKey : notnull
        where TValue : new() => values.TryGetValue(key, out var value) ? value : values[key] = new TValue();
}
