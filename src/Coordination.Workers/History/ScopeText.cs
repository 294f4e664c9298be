using System.Text;

namespace Coordination.Workers;

/// <summary>The text of one scope that a replay may skip, until a checkpoint or the end of the enclosing call saves it. Not thread safe.</summary>
internal sealed class ScopeText
{
    /// <summary>The live feed keeps no more of a step's text.</summary>
    private const int MaxLength = 1024 * 1024;

    private readonly List<Part> sinceCheckpoint = [];
    private readonly List<Part> ofCall = [];
    private int length;

    /// <summary>Whether the code has called <c>Kept</c>. A replay skips nothing before that.</summary>
    public bool HasCheckpoints { get; set; }

    /// <param name="after">The previous request of the publishing flow.</param>
    /// <param name="name">The text's name.</param>
    /// <param name="text">The part.</param>
    /// <param name="isSaved">Whether a checkpoint has the part already.</param>
    /// <param name="isInCall">Whether the scope is the call of an effect.</param>
    public void Add(int after, string name, string text, bool isSaved, bool isInCall)
    {
        var part = new Part(after, name, text[..Math.Min(text.Length, MaxLength - length)]);
        length += part.Text.Length;
        sinceCheckpoint.AddRange(part.Text.Length > 0 && HasCheckpoints && !isSaved ? [part] : []);
        ofCall.AddRange(part.Text.Length > 0 && isInCall ? [part] : []);
    }

    /// <summary>Takes the text that was published after the given requests; null if there is none.</summary>
    public Dictionary<string, string>? TakeForCheckpoint(Predicate<int> isOfFlow)
    {
        var texts = Join(sinceCheckpoint.FindAll(part => isOfFlow(part.After)));
        sinceCheckpoint.RemoveAll(part => isOfFlow(part.After));
        return texts;
    }

    public Dictionary<string, string>? OfCall() => Join(ofCall);

    // JSON cannot hold a lone surrogate, and the feed replaces it too.
    private static string WellFormed(string text) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text));

    private static Dictionary<string, string>? Join(List<Part> parts) =>
        parts.Count == 0
            ? null
            : parts
                .GroupBy(part => WellFormed(part.Name), part => part.Text)
                .ToDictionary(text => text.Key, text => WellFormed(string.Concat(text)), StringComparer.Ordinal);

    private sealed record Part(int After, string Name, string Text);
}
