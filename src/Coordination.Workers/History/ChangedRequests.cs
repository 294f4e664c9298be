using Identity = (Coordination.Workers.RequestKind, string, string?, string?);
using Position = (int After, Coordination.Workers.RequestKind Kind, string Name, string? Branch);

namespace Coordination.Workers;

/// <summary>Matches the reads and prompts whose arguments have changed with the recorded ones at their positions. Pure, and not thread safe.</summary>
internal sealed class ChangedRequests
{
    private readonly Func<RequestState, bool> isAvailable;
    private readonly Dictionary<Position, Queue<RequestState>> byPosition = [];

    /// <summary>The numbers of the recorded prompts that were matched, by the identity of the changed one.</summary>
    private readonly Dictionary<Identity, List<int>> kept = [];

    /// <summary>The reads without a result whose positions changed reads have taken.</summary>
    private readonly HashSet<RequestState> replaced = [];

    public ChangedRequests(IEnumerable<RequestState> recorded, Func<RequestState, bool> isAvailable)
    {
        this.isAvailable = isAvailable;
        foreach (var state in recorded.Where(state => state.Request.Kind is RequestKind.Read or RequestKind.Model))
        {
            byPosition.GetOrAdd(PositionOf(state.Request, state.Request.After)).Enqueue(state);
            if (state.Request.AfterCheckpoint is { } checkpoint)
            {
                byPosition.GetOrAdd(PositionOf(state.Request, checkpoint)).Enqueue(state);
            }
        }
    }

    /// <summary>Returns the recorded request whose position the request takes, if only one can be meant.</summary>
    /// <param name="request">The changed request.</param>
    /// <param name="checkpoint">The checkpoint at which its flow has just continued.</param>
    /// <param name="inAnyForm">Whether a prompt may get the answer to one of another <see cref="Request.Form"/>.</param>
    public RequestState? Take(Request request, int? checkpoint, bool inAnyForm)
    {
        var candidates = At(request, request.After).Union(At(request, checkpoint)).OrderBy(state => state.Number).ToList();
        if (candidates is not [var first, ..] || !(inAnyForm || (first.Request.Form ?? request.Form) == request.Form))
        {
            return null;
        }

        // Overlapping requests come in their recorded order only if their flows await nothing but the context.
        if (request.LagMs > 0 && candidates is [_, var second, ..] && (first.Completion is null || second.Number <= first.CompletedAfter))
        {
            return null;
        }

        if (first is { Request.Kind: RequestKind.Read, Completion: null })
        {
            // Its key belongs to the recorded arguments, so the read is made anew.
            replaced.Add(first);
            return null;
        }

        kept.GetOrAdd(request.Identity).Add(first.Number);
        return first;
    }

    /// <summary>Returns the <see cref="Request.KeptEquals"/> of a new request, and forgets them.</summary>
    public int[]? TakeEqualTo(Request request) => kept.Remove(request.Identity, out var numbers) ? [.. numbers] : null;

    private static Position PositionOf(Request request, int after) => (after, request.Kind, request.Name, request.Branch);

    /// <summary>Returns the first two candidates that follow a request.</summary>
    private IEnumerable<RequestState> At(Request request, int? after)
    {
        if (after is null || !byPosition.TryGetValue(PositionOf(request, after.Value), out var queue))
        {
            return [];
        }

        while (queue.TryPeek(out var head) && !IsCandidate(head))
        {
            queue.Dequeue();
        }

        return queue.Where(IsCandidate).Take(2);
    }

    /// <summary>A request without a result has a position too. Otherwise its successor's result would go to the request that takes that position.</summary>
    private bool IsCandidate(RequestState state) =>
        isAvailable(state) && !replaced.Contains(state) && (state.Completion is not null || !state.IsExcused);
}
