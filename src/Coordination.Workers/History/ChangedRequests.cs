using Identity = (Coordination.Workers.RequestKind, string, string?, string?);
using Position = (int After, Coordination.Workers.RequestKind Kind, string Name, string? Branch);

namespace Coordination.Workers;

/// <summary>Matches the reads and prompts whose arguments have changed with the recorded ones at their positions. Pure, and not thread safe.</summary>
internal sealed class ChangedRequests(Func<RequestState, bool> isAvailable)
{
    private readonly Dictionary<Position, Queue<RequestState>> byPosition = [];

    /// <summary>The prompts that have an outline, matched or not, by position and <see cref="StoredOutline.WithoutInstructions"/>.</summary>
    private readonly Dictionary<(Position, string), List<RequestState>> byOutline = [];

    /// <summary>The numbers of the recorded prompts that were matched, by the identity of the changed one.</summary>
    private readonly Dictionary<Identity, List<int>> kept = [];

    /// <summary>The reads without a result whose positions changed reads have taken.</summary>
    private readonly HashSet<RequestState> replaced = [];

    /// <summary>Adds recorded requests, oldest first.</summary>
    public void Add(IEnumerable<RequestState> recorded)
    {
        foreach (var state in recorded.Where(state => state.Request.Kind is RequestKind.Read or RequestKind.Model))
        {
            foreach (var position in PositionsOf(state.Request, state.Request.AfterCheckpoint))
            {
                byPosition.GetOrAdd(position).Enqueue(state);
                if (state.Request.Outline is { } outline)
                {
                    byOutline.GetOrAdd((position, outline.WithoutInstructions)).Add(state);
                }
            }
        }
    }

    /// <summary>Returns the recorded prompt whose answer fits the request, if no other call at that position can be meant.</summary>
    /// <param name="request">The changed prompt.</param>
    /// <param name="checkpoint">The checkpoint at which its flow has just continued.</param>
    /// <param name="prompts">Judges the changes.</param>
    /// <param name="unanswered">The first similar call, if none has an answer. Left in the history, it would make every later replay ambiguous.</param>
    public RequestState? TakeSimilar(Request request, int? checkpoint, ChangedPrompts prompts, out RequestState? unanswered)
    {
        var related = PositionsOf(request, checkpoint)
            .SelectMany(position => byOutline.GetValueOrDefault((position, request.Prompt!.Value.WithoutInstructions)) ?? [])
            .Distinct()
            .Where(state => !state.IsWithdrawn);
        var similar = prompts.Similar(request, related);
        unanswered = similar.Exists(prompts.HasAnswer) ? null : similar.Find(state => isAvailable(state));

        // Equal recorded prompts take their answers in order, as they do when nothing has changed.
        var found = similar.DistinctBy(state => state.Request.Hash).Count() == 1 ? similar.Find(state => isAvailable(state)) : null;
        if (found is null || !prompts.MayKeep(found, request))
        {
            return null;
        }

        kept.GetOrAdd(request.Identity).Add(found.Number);
        return found;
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

    private static Position[] PositionsOf(Request request, int? checkpoint) =>
        checkpoint is { } other && other != request.After
            ? [PositionOf(request, request.After), PositionOf(request, other)]
            : [PositionOf(request, request.After)];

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
