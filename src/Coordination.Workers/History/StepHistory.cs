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

/// <summary>Folds the entries of a step's history into the state of each request. Pure, and not thread safe.</summary>
internal sealed class StepHistory
{
    private readonly Dictionary<int, RequestState> requests = [];
    private readonly Dictionary<string, List<RequestState>> byScope = new(StringComparer.Ordinal);
    private readonly Dictionary<(RequestKind, string), List<RequestState>> byName = [];
    private readonly List<Request> acts = [];
    private readonly Dictionary<string, RequestState> byKey = new(StringComparer.Ordinal);
    private int lastCompleted;

    /// <summary>The number of entries.</summary>
    public int Length { get; private set; }

    /// <summary>The number of requests, without those that a diverging replay makes anew each time.</summary>
    public int Progress { get; private set; }
    public int LastNumber { get; private set; }

    /// <summary>The last request that may have changed the outside world.</summary>
    public Request? LastAct => acts.LastOrDefault();

    /// <summary>The requests that may have changed the outside world, in order.</summary>
    public IReadOnlyList<Request> Acts => acts;

    /// <summary>The number of the step's last request at the time of the last finished wait, after which a read may have another result.</summary>
    public int LastWait { get; private set; }

    public List<RequestState> Excused { get; } = [];

    /// <summary>The names of the child runs that have left acts, that have acted within a time limit, or that the code has stopped waiting for.</summary>
    public SortedSet<string> DoubtfulChildren { get; } = new(StringComparer.Ordinal);

    public IEnumerable<RequestState> Requests => requests.Values;

    public RequestState? Find(int number) => requests.GetValueOrDefault(number);

    /// <summary>Returns the first request to which the key was allocated.</summary>
    public RequestState? Find(string key) => byKey.GetValueOrDefault(key);

    public IReadOnlyList<RequestState> InScope(string? scope) => byScope.GetValueOrDefault(scope ?? "") ?? [];

    public IReadOnlyList<RequestState> Named(RequestKind kind, string name) => byName.GetValueOrDefault((kind, name)) ?? [];

    public void Apply(HistoryEntry entry)
    {
        Length++;
        switch (entry)
        {
            case Request request:
                Add(request);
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
        requests[request.Number] = state;
        Find(request.Replaces ?? 0)?.ReplacedBy = state;
        Progress += request.Origin is null || request.IsAct ? 1 : 0;
        LastNumber = Math.Max(LastNumber, request.Number);
        byScope.GetOrAdd(request.Scope ?? "").Add(state);
        byName.GetOrAdd((request.Kind, request.Name)).Add(state);
        // A second request of one key makes no call.
        if ((request.Key is not { } key || byKey.TryAdd(key, state)) && request.IsAct)
        {
            acts.Add(request);
        }
    }
}

internal static class DictionaryExtensions
{
    public static TValue GetOrAdd<TKey, TValue>(this Dictionary<TKey, TValue> values, TKey key)
        where TKey : notnull
        where TValue : new() => values.TryGetValue(key, out var value) ? value : values[key] = new TValue();
}
