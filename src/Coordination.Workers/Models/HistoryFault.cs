namespace Coordination.Workers;

/// <summary>Something in a history that a strict provider refuses.</summary>
/// <param name="Description">One of the constants of this type.</param>
/// <param name="CallId">The tool call that it concerns.</param>
internal sealed record HistoryFault(string Description, string CallId)
{
    public const string NoCall = "a tool's result without its call";
    public const string NoResult = "a tool call without its result";
    public const string Separated = "a result that does not follow its call";
    public const string Duplicate = "a call or a result that occurs twice";
    public const string NoApproval = "a request for approval without its response";
    public const string LeadingCall = "a tool call before the first user message";

    public static string Describe(IEnumerable<HistoryFault> faults) =>
        $"The conversation's history has {string.Join(", and ", faults.Select(fault => fault.Description).Distinct(StringComparer.Ordinal))}, "
        + "which a provider refuses. Keep each call and its results together, and trim up to a user message.";
}
