using System.Text;

namespace Coordination.Workers;

/// <summary>One text of a step: what this execution has published, and how that differs from what readers have. Not thread safe.</summary>
internal sealed class PublishedText(string name)
{
    private readonly StringBuilder text = new();

    /// <summary>The stored text of an earlier execution, until this one has passed or contradicted it.</summary>
    private StringBuilder? earlier;

    /// <summary>Part of the earlier text has expired, so nothing can be compared with it.</summary>
    private bool isEarlierUnknown;

    /// <summary>How much of <see cref="text"/> readers have.</summary>
    private int sent;

    /// <summary>A high surrogate whose other half may begin the next part.</summary>
    private char? half;

    private bool isCut;
    private bool isCutSent;

    public int Length => text.Length;

    /// <summary>Appends a part, up to <paramref name="room"/> characters. NUL and lone surrogates become U+FFFD. After a cut, nothing more is appended.</summary>
    public void Append(string part, int room)
    {
        if (isCut)
        {
            return;
        }

        var rest = half is { } high ? (high + part).AsSpan() : part;
        half = char.IsHighSurrogate(rest[^1]) ? rest[^1] : null;
        Span<char> encoded = stackalloc char[2];
        foreach (var rune in rest[..^(half is null ? 0 : 1)].EnumerateRunes())
        {
            var length = (rune.Value == 0 ? Rune.ReplacementChar : rune).EncodeToUtf16(encoded);
            if ((room -= length) < 0)
            {
                isCut = true;
                return;
            }

            text.Append(encoded[..length]);
        }
    }

    /// <summary>Takes a stored change of an earlier execution into account.</summary>
    public void Recall(TextChange change)
    {
        if (change.Type is TextTypes.Replaced or TextTypes.Expired)
        {
            (earlier, isEarlierUnknown, isCutSent) = (null, change.Type == TextTypes.Expired, false);
        }

        (earlier ??= new StringBuilder()).Append(change.Text);
        isCutSent |= change.Type == TextTypes.Dropped;
    }

    /// <summary>Adds the changes that bring readers up to date, and counts them as sent.</summary>
    /// <param name="changes">Receives the changes.</param>
    /// <param name="isComplete">The step has completed, so the rest of a longer earlier text will not come.</param>
    public void TakeChanges(List<TextChange> changes, bool isComplete)
    {
        if (earlier is not null && (Length > sent || isComplete))
        {
            var common = Math.Min(Length, earlier.Length);
            if (
                isEarlierUnknown
                || (isComplete && Length < earlier.Length)
                || !string.Equals(text.ToString(sent, common - sent), earlier.ToString(sent, common - sent), StringComparison.Ordinal)
            )
            {
                changes.Add(new TextChange(TextTypes.Replaced, name, text.ToString()));
                (earlier, sent, isCutSent) = (null, Length, false);
            }
            else
            {
                (earlier, sent) = (common == earlier.Length ? null : earlier, common);
            }
        }

        if (Length > sent)
        {
            changes.Add(new TextChange(TextTypes.Text, name, text.ToString(sent, Length - sent)));
            sent = Length;
        }

        if (isCut && !isCutSent)
        {
            changes.Add(new TextChange(TextTypes.Dropped, name));
            isCutSent = true;
        }
    }

    public override string ToString() => text.ToString();
}
