using System.Text;

namespace Coordination.Client;

/// <summary>Sanitizes text from agents for messages and display.</summary>
internal static class Text
{
    /// <summary>Returns the message of a refused argument without the parameter's name.</summary>
    public static string Cause(ArgumentException refused)
    {
        // The runtime appends the name in its own words, which an exception with an empty message reveals.
        var suffix = new ArgumentException("", refused.ParamName).Message;
        return suffix.Length == 0 ? refused.Message : refused.Message.Split(suffix)[0];
    }

    /// <summary>Control characters become blanks, broken surrogates are replaced, and what is longer than <paramref name="max"/> is cut.</summary>
    public static string Bounded(string text, int max)
    {
        var clean = new StringBuilder(Math.Min(text.Length, max));
        foreach (var rune in text.EnumerateRunes())
        {
            var next = Rune.IsControl(rune) ? new Rune(' ') : rune;
            if (clean.Length + next.Utf16SequenceLength > max)
            {
                clean.Length = Math.Min(clean.Length, max - 1);
                if (clean.Length > 0 && char.IsHighSurrogate(clean[^1]))
                {
                    clean.Length--;
                }

                clean.Append('…');
                break;
            }

            clean.Append(next);
        }

        return clean.ToString();
    }
}
