using System.Globalization;

namespace Coordination.Operations;

/// <summary>Text that a database can store.</summary>
internal static class PlainText
{
    /// <summary>Where the first control character is; null: there is none. Blanks of every kind are allowed.</summary>
    public static string? Fault(string? text)
    {
        for (var at = 0; at < text?.Length; at++)
        {
            if (char.IsControl(text[at]) && !char.IsWhiteSpace(text[at]))
            {
                var code = ((int)text[at]).ToString("X4", CultureInfo.InvariantCulture);
                return $"Character {at + 1} is the control character U+{code}, which is not allowed. Remove it.";
            }
        }
        return null;
    }
}
