using System.Text.Json;

namespace Coordination.Operations;

/// <summary>
/// Finds the messages of a prompt that a transcript already has. A prompt is aligned, in order, with the one earlier call that shares most of it. So a
/// user who says "go on" twice is shown twice, and parallel conversations stay apart.
/// </summary>
internal sealed class ShownMessages
{
    private const int MaxCandidates = 4;

    private readonly Dictionary<UInt128, int> idOfPart = [];
    private readonly Dictionary<string, int> idOfFingerprint = new(StringComparer.Ordinal);
    private readonly Dictionary<int, int> latestCallWith = [];
    private readonly Dictionary<int, List<int>> messagesOfCall = [];

    /// <summary>Notes the prompt of a call. Returns the earlier call that it continues, if any.</summary>
    public Overlap Asked(int call, IEnumerable<PromptPart> prompt)
    {
        List<int> ids = [.. prompt.Select(IdOf)];
        var best = Enumerable
            .Reverse(ids)
            .Where(latestCallWith.ContainsKey)
            .Select(id => latestCallWith[id])
            .Distinct()
            .Take(MaxCandidates)
            .Select(earlier => Align(ids, earlier))
            .MaxBy(overlap => overlap.Shared.Count);
        messagesOfCall[call] = ids;
        ids.ForEach(id => latestCallWith[id] = call);
        return best ?? new Overlap(null, [], 0);
    }

    public void Answered(int call, JsonElement message)
    {
        var id = IdOf(message);
        messagesOfCall[call].Add(id);
        latestCallWith[id] = call;
    }

    private Overlap Align(List<int> ids, int call)
    {
        var earlier = messagesOfCall[call];
        var positions = earlier.Index().GroupBy(one => one.Item, one => one.Index).ToDictionary(one => one.Key, one => new Queue<int>(one));
        var (shared, last) = (new HashSet<int>(), -1);
        foreach (var (index, id) in ids.Index())
        {
            while (positions.TryGetValue(id, out var queue) && queue.TryDequeue(out var position))
            {
                if (position > last)
                {
                    (last, _) = (position, shared.Add(index));
                    break;
                }
            }
        }
        return new Overlap(call, shared, earlier.Count - shared.Count);
    }

    private int IdOf(PromptPart part) =>
        idOfPart.TryGetValue(part.Hash, out var id) ? id
        : part.OmittedBytes is { } bytes ? idOfPart[part.Hash] = IdOf($"omitted {bytes}")
        : idOfPart[part.Hash] = IdOf(part.Json);

    private int IdOf(JsonElement message) => IdOf(ChatContents.Fingerprint(message));

    private int IdOf(string fingerprint)
    {
        idOfFingerprint.TryAdd(fingerprint, idOfFingerprint.Count);
        return idOfFingerprint[fingerprint];
    }

    /// <param name="Call">The earlier call.</param>
    /// <param name="Shared">The positions of the prompt's messages that the earlier call has.</param>
    /// <param name="Dropped">How many messages of the earlier call, with its answer, the prompt lacks.</param>
    public sealed record Overlap(int? Call, HashSet<int> Shared, int Dropped);
}
