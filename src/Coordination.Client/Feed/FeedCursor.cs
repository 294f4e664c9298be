using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Coordination.Client;

/// <summary>A reader's position: the number of its last event, and whether that was the end. Its text also names the watched run.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct FeedCursor(long Number, bool IsEnd)
{
    /// <summary>What all cursors of a run begin with. It is a hash, because the ids of runs that start together begin alike.</summary>
    public static string PrefixOf(Guid runId) => $"{Convert.ToHexStringLower(SHA256.HashData(runId.ToByteArray()), 0, 6)}-";

    /// <summary>Whether the text comes from a watch of this id. No text is the beginning of any run.</summary>
    public static bool IsOf(Guid runId, string? text) =>
        string.IsNullOrEmpty(text) || text.StartsWith(PrefixOf(runId), StringComparison.Ordinal);

    /// <summary>Returns null if the text is malformed. No text is the beginning.</summary>
    public static FeedCursor? Parse(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return default(FeedCursor);
        }

        var (start, isEnd) = (text.IndexOf('-', StringComparison.Ordinal) + 1, text[^1] == 'z');
        return
            start > 0
            && long.TryParse(text.AsSpan()[start..^(isEnd ? 1 : 0)], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new FeedCursor(number, isEnd)
            : null;
    }

    public string Format(string prefix) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{Number}{(IsEnd ? "z" : "")}");
}
