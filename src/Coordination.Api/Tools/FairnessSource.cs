namespace Coordination.Api;

/// <summary>Where an entry takes the fairness key of its runs from.</summary>
/// <param name="Kind">One of the constants.</param>
/// <param name="Name">The name of the claim or the label.</param>
internal sealed record FairnessSource(string Kind, string Name = "")
{
    public const string OfCaller = "caller";
    public const string OfTenant = "tenant";
    public const string OfClaim = "claim";
    public const string OfLabel = "label";

    private const string Member = "fairnessKey";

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
}
