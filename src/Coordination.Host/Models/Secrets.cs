namespace Coordination.Host.Models;

/// <summary>Removes the key, and any token in the endpoint's path, from text that a server has written. Pure.</summary>
internal sealed class Secrets(string? key, Uri endpoint)
{
    private const string Hidden = "[hidden]";
    private const int ShortestToken = 16;
    private const int MaxShown = 300;

    /// <summary>Servers also quote a key shortened or escaped, so a word is hidden if it shares this many characters with a secret.</summary>
    private const int PartLength = 6;

    private readonly string[] parts =
    [
        .. endpoint
            .AbsolutePath.Split('/')
            .Where(segment => segment.Length >= ShortestToken)
            .Append(key)
            .OfType<string>()
            .SelectMany(PartsOf),
    ];

    /// <summary>Returns the text as one short line.</summary>
    public string Hide(string text)
    {
        var words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Take(MaxShown);
        return Text.Bounded(string.Join(' ', words.Select(word => IsSecret(word) ? Hidden : word)), MaxShown);
    }

    private bool IsSecret(string word) => Array.Exists(parts, part => word.Contains(part, StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> PartsOf(string secret) =>
        secret.Length <= PartLength
            ? [secret]
            : Enumerable.Range(0, secret.Length - PartLength + 1).Select(start => secret.Substring(start, PartLength));
}
