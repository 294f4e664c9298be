namespace Coordination.Contracts.V1;

/// <summary>Rules of a submission's labels. The monitor's query can express every valid label.</summary>
internal static class LabelRules
{
    private static readonly char[] Separator = ['='];

    public static void Check(IReadOnlyList<string> labels, Findings findings)
    {
        if (labels.Count > Bounds.Labels)
        {
            findings.Fault("labels", $"has {labels.Count} entries, and a submission can have at most {Bounds.Labels}");
            return;
        }

        for (var i = 0; i < labels.Count; i++)
        {
            var parts = (labels[i] ?? "").Split(Separator, 2);
            if ((parts.Length == 2 ? Fault(parts[0], parts[1]) : "must have the form key=value") is { } fault)
            {
                findings.Fault($"labels[{i}]", fault);
            }
        }
    }

    /// <summary>Returns the rule that a label breaks, or null. It never repeats the value, which may be personal data.</summary>
    public static string? Fault(string? key, string? value)
    {
        if (key is not { Length: >= 1 and <= Bounds.LabelKeyLength } || !key.All(IsKeyCharacter))
        {
            return $"must have a key of 1 to {Bounds.LabelKeyLength} ASCII letters, digits, '-', '_' or '.'";
        }

        if (value is null || value.Length > Bounds.LabelValueLength || string.IsNullOrWhiteSpace(value))
        {
            return $"('{key}') must have a value of 1 to {Bounds.LabelValueLength} characters that is not blank";
        }

        return value.Any(c => c == '"' || char.IsControl(c))
            ? $"('{key}') must have a value without control characters or double quotes"
            : null;
    }

    private static bool IsKeyCharacter(char c) =>
        c is (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '-' or '_' or '.';
}
