namespace Coordination.Api;

/// <summary>Finds the fairness key of a request's run. Pure.</summary>
internal static class FairnessKeys
{
    /// <summary>The bound of the message <c>run.submit</c>.</summary>
    private const int MaxLength = 100;

    /// <summary>Returns the key, or null for the empty one that a tenant's runs share. Without a source, each caller has its own.</summary>
    /// <exception cref="ToolRefusal">The request does not have exactly one value.</exception>
    public static string? Of(FairnessSource? source, Caller caller, IReadOnlyList<KeyValuePair<string, string>>? labels) =>
        source switch
        {
            { Kind: FairnessSource.OfTenant } => null,
            { Kind: FairnessSource.OfClaim } => Only(
                source,
                "Your token",
                (caller.User?.Claims ?? []).Where(claim => claim.Type == source.Name).Select(claim => claim.Value)
            ),
            { Kind: FairnessSource.OfLabel } => Only(
                source,
                "The request",
                (labels ?? []).Where(label => label.Key == source.Name).Select(label => label.Value)
            ),
            _ => Fitted(caller.Requester),
        };

    private static string Only(FairnessSource source, string holder, IEnumerable<string> values)
    {
        List<string> distinct = [.. values.Where(value => !string.IsNullOrWhiteSpace(value)).Distinct(StringComparer.Ordinal)];
        return distinct is [var value]
            ? Fitted(value)
            : throw new ToolRefusal(
                RefusalCode.InvalidInput,
                $"{holder} must have exactly one value of the {source.Kind} '{source.Name}', which names the customer, but has {distinct.Count}. Nothing was started."
            );
    }

    private static string Fitted(string value) =>
        value.Length > MaxLength || value.Any(char.IsControl) ? InputIdentity.HashOf(value) : value;
}
