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

    /// <summary>Returns null if the text is malformed or belongs to another run. No text is the beginning.</summary>
    public static FeedCursor? Parse(Guid runId, string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return default(FeedCursor);
        }

        var (prefix, isEnd) = (PrefixOf(runId), text[^1] == 'z');
        return
            text.StartsWith(prefix, StringComparison.Ordinal)
            && long.TryParse(
                text.AsSpan()[prefix.Length..^(isEnd ? 1 : 0)],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var number
            )
            ? new FeedCursor(number, isEnd)
            : null;
    }

    public string Format(string prefix) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{Number}{(IsEnd ? "z" : "")}");
}
