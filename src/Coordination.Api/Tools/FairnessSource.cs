namespace Coordination.Api;

/// <summary>Where an entry takes the fairness key of its runs from.</summary>
/// <param name="Kind">One of the constants.</param>
/// <param name="Name">The name of the claim or the label.</param>
internal sealed record FairnessSource(string Kind, string Name = "")
{
    /// <summary>The bound of the message <c>run.submit</c>.</summary>
    private const int MaxKeyLength = 100;

    private const string Member = "fairnessKey";
    private const string OfCaller = "caller";
    private const string OfTenant = "tenant";
    private const string OfClaim = "claim";
    private const string OfLabel = "label";

    public static FairnessSource Default { get; } = new(OfCaller);

    /// <summary>Returns null if the entry names no valid source.</summary>
    public static FairnessSource? Read(StrictObject entry, bool isChat)
    {
        switch (entry.Text(Member)?.Split(':', 2))
        {
            case null:
                return null;
            case [OfCaller or OfTenant] whole:
                return new(whole[0]);
            case [OfClaim, var name] when name.Length > 0 && name == name.Trim():
                return new(OfClaim, name);
            case [OfLabel, _] when isChat:
                entry.Fault(Member, "names a label, but chat pages and A2A clients send no labels: use caller or claim:NAME");
                return null;
            case [OfLabel, var name] when SubmitRules.LabelFault(name, "value") is null:
                return new(OfLabel, name);
            default:
                entry.Fault(Member, "must be caller, tenant, claim:NAME or label:NAME, with the valid name of a claim or a label");
                return null;
        }
    }

    /// <summary>Returns the key of a request's run, or null for the empty key that a tenant's runs share.</summary>
    /// <exception cref="ToolRefusal">The request does not have exactly one value.</exception>
    public string? KeyOf(Caller caller, IReadOnlyList<KeyValuePair<string, string>>? labels) =>
        Kind switch
        {
            OfTenant => null,
            OfCaller => Fitted(caller.Requester),
            OfClaim => Only((caller.User?.Claims ?? []).Where(claim => claim.Type == Name).Select(claim => claim.Value), "Your token"),
            _ => Only((labels ?? []).Where(label => label.Key == Name).Select(label => label.Value), "The request"),
        };

    private string Only(IEnumerable<string> values, string holder)
    {
        List<string> distinct = [.. values.Where(value => !string.IsNullOrWhiteSpace(value)).Distinct(StringComparer.Ordinal)];
        return distinct is [var value]
            ? Fitted(value)
            : throw new ToolRefusal(
                RefusalCode.InvalidInput,
                $"{holder} must have exactly one value of the {Kind} '{Name}', which names the customer, but has {distinct.Count}. Nothing was started."
            );
    }

    private static string Fitted(string value) =>
        value.Length > MaxKeyLength || value.Any(char.IsControl) ? InputIdentity.HashOf(value) : value;
}
