namespace Coordination.Client;

/// <summary>A row of <c>budget_rule</c>.</summary>
/// <param name="Limits">Its id, period, mode and limits.</param>
/// <param name="Prefix">It covers each customer whose <see cref="Customer.Path"/> begins with this. Null if it covers only the budget with its own id.</param>
internal sealed record CustomerRule(BudgetRow Limits, string? Prefix)
{
    public string Id => Limits.Id;
}

/// <summary>Chooses the rules of a customer: for each kind of period, its own rule, or else the one with the longest prefix. Pure.</summary>
internal sealed class CustomerRules(IReadOnlyList<CustomerRule> all)
{
    private readonly Dictionary<string, CustomerRule> byId = all.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
    private readonly CustomerRule[] patterns =
    [
        .. all.Where(rule => rule.Prefix is not null).OrderByDescending(rule => rule.Prefix!.Length),
    ];

    public bool IsEmpty => byId.Count == 0;

    /// <summary>Returns the ids of the customer's budgets with their rules.</summary>
    public IEnumerable<(string Id, CustomerRule Rule)> Of(Customer customer)
    {
        foreach (var period in Enum.GetValues<BudgetPeriod>())
        {
            var id = customer.BudgetId(period);
            if (Of(id, period, customer) is { } rule)
            {
                yield return (id, rule);
            }
        }
    }

    public CustomerRule? Of(string id, BudgetPeriod period, Customer customer) =>
        byId.GetValueOrDefault(id) ?? PatternsOf(period).FirstOrDefault(rule => Covers(rule, customer.Path));

    /// <summary>
    /// Returns the rule of a budget whose key was erased. The budget stays while any rule may cover it, so that an erasure never lowers what was
    /// spent. The customer's next run corrects the choice.
    /// </summary>
    public CustomerRule? OfErased(string id, BudgetPeriod period, string tenant, string? ruleId)
    {
        var path = new Customer(tenant, Key: "").Path;
        return byId.GetValueOrDefault(id)
            ?? PatternsOf(period).FirstOrDefault(rule => rule.Id == ruleId || Covers(rule, path))
            ?? PatternsOf(period).LastOrDefault(rule => rule.Prefix!.StartsWith(path, StringComparison.Ordinal));
    }

    private IEnumerable<CustomerRule> PatternsOf(BudgetPeriod period) => patterns.Where(rule => rule.Limits.Period == period);

    private static bool Covers(CustomerRule rule, string path) => path.StartsWith(rule.Prefix!, StringComparison.Ordinal);
}
