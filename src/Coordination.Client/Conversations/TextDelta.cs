using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>
/// A text in terms of its previous version: a JSON array of new strings, and of ranges <c>[start, length]</c> of the previous text. The texts have no
/// surrogates, which JSON writers escape. Pure.
/// </summary>
internal static class TextDelta
{
    private const int Block = 32;

    /// <summary>Finds the blocks that occur once in the previous text, and extends each match in both directions.</summary>
    public static JsonArray Between(string before, string after)
    {
        var done = before.AsSpan().CommonPrefixLength(after);
        var blocks = new Dictionary<string, int>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
        for (var at = done; at + Block <= before.Length; at += Block)
        {
            var block = before.AsSpan(at, Block);
            blocks[block] = blocks.ContainsKey(block) ? -1 : at;
        }

        JsonArray delta = done > 0 ? [Range(0, done)] : [];
        for (var at = done; at + Block <= after.Length; at = Math.Max(at + 1, done))
        {
            if (blocks.TryGetValue(after.AsSpan(at, Block), out var from) && from >= 0)
            {
                while (at > done && from > 0 && after[at - 1] == before[from - 1])
                {
                    (at, from) = (at - 1, from - 1);
                }

                AddUpTo(at);
                var length = before.AsSpan(from).CommonPrefixLength(after.AsSpan(at));
                delta.Add(Range(from, length));
                done = at + length;
            }
        }

        AddUpTo(after.Length);
        return delta;

        void AddUpTo(int end)
        {
            if (end > done)
            {
                delta.Add((JsonNode)after[done..end]);
            }
        }
    }

    /// <summary>Returns the last version of a text that began empty. The versions before it are only lists of pieces.</summary>
    public static string Apply(IEnumerable<JsonElement> deltas)
    {
        List<ReadOnlyMemory<char>> pieces = [];
        List<int> starts = [];
        foreach (var delta in deltas)
        {
            var (earlier, earlierStarts) = (pieces, starts);
            (pieces, starts) = ([], []);
            foreach (var item in delta.EnumerateArray())
            {
                if (item.ValueKind == JsonValueKind.String)
                {
                    Add(item.GetString().AsMemory());
                    continue;
                }

                var (from, end) = (item[0].GetInt32(), item[0].GetInt32() + item[1].GetInt32());
                var found = earlierStarts.BinarySearch(from);
                for (var i = found < 0 ? ~found - 1 : found; from < end; i++)
                {
                    Add(earlier[i][(from - earlierStarts[i])..Math.Min(earlier[i].Length, end - earlierStarts[i])]);
                    from += pieces[^1].Length;
                }
            }
        }

        return string.Concat(pieces);

        void Add(ReadOnlyMemory<char> piece)
        {
            starts.Add(pieces.Count == 0 ? 0 : starts[^1] + pieces[^1].Length);
            pieces.Add(piece);
        }
    }

    private static JsonArray Range(int start, int length) => new JsonArray(start, length);
}
