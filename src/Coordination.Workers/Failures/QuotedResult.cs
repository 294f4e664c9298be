namespace Coordination.Workers;

/// <summary>A failure can quote a tool's result, because the model needs it. Logs omit the quotation.</summary>
internal static class QuotedResult
{
    public const string Prefix = "The tool reported an error: ";

    public static (Exception? Error, string? Detail) Omit(Exception? error, string? detail) =>
        (
            error?.ToString().Contains(Prefix, StringComparison.Ordinal) is true ? null : error,
            detail?.IndexOf(Prefix, StringComparison.Ordinal) is >= 0 and var at ? $"{detail[..at]}{Prefix}see the journal." : detail
        );
}
