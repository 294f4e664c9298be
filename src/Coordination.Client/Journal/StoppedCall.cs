namespace Coordination.Client;

/// <summary>The detail of a record with <see cref="JournalKind.StoppedCallTool"/>. A transcript finds the model's call by its beginning.</summary>
internal static class StoppedCall
{
    public static string Describe(string tool, bool asks, string reason) =>
        (asks ? $"The call of {tool} needs an operator's approval. " : Refused(tool)) + reason;

    public static bool IsRefusalOf(JournalRecord record, string tool) =>
        record.Detail?.StartsWith(Refused(tool), StringComparison.Ordinal) is true;

    private static string Refused(string tool) => $"The call of {tool} was refused. ";
}
