namespace Coordination.Workers;

/// <summary>What happens to a call that a budget cannot pay for.</summary>
public enum BudgetMode
{
    /// <summary>The step is suspended until a person raises the budget or its next period begins.</summary>
    Hold,

    /// <summary>The call fails with BUDGET_EXCEEDED.</summary>
    Fail,

    /// <summary>The call is made, and people are notified.</summary>
    Warn,
}

/// <summary>The calendar period, in UTC, after which a budget starts again.</summary>
public enum BudgetPeriod
{
    Hour,
    Day,
    Month,
}

/// <summary>Whose calls a periodic budget covers.</summary>
public sealed record BudgetScope
{
    private BudgetScope(string kind, string name) => (Kind, Name) = (kind, name);

    internal string Kind { get; }
    internal string Name { get; }

    /// <summary>All calls of an agent type.</summary>
    public static BudgetScope Agent(string agentType) => new("agent", agentType);

    /// <summary>All calls of a team's agent types.</summary>
    public static BudgetScope Team(string team) => new("team", team);

    /// <summary>All calls of the runs with one fairness key, and of the runs that they cause.</summary>
    /// <param name="name">
    /// <c>TENANT/KEY</c>. A final <c>*</c> gives each name with that prefix a budget of its own, and a final <c>\*</c> is a star of the key itself.
    /// </param>
    public static BudgetScope Key(string name) => new(Customer.KeyScope, name ?? throw new ArgumentNullException(nameof(name)));

    /// <summary>As <see cref="Key(string)"/> for exactly one key, whichever characters it has. The empty key stands for the runs without one.</summary>
    /// <exception cref="ArgumentException">The tenant's name is invalid.</exception>
    public static BudgetScope Key(string tenant, string key) =>
        tenant is not null && Contracts.WireFormat.IsName(tenant)
            ? Key(new Customer(tenant, key ?? throw new ArgumentNullException(nameof(key))).Name)
            : throw new ArgumentException("A tenant's name has 1 to 64 characters from a-z, 0-9 and '-'.", nameof(tenant));

    /// <summary>All calls of a tenant's runs. A final <c>*</c> gives each tenant with that prefix a budget of its own.</summary>
    public static BudgetScope Tenant(string name) => new(Customer.TenantScope, name ?? throw new ArgumentNullException(nameof(name)));

    internal bool IsOfCustomers => Kind is Customer.KeyScope or Customer.TenantScope;

    internal string IdFor(BudgetPeriod period) => Customer.ResolveId($"{Kind}:{Name}/{EnumNames.Of(period)}");
}

/// <summary>A budget, with its use in the current period.</summary>
public sealed record BudgetInfo
{
    /// <summary>
    /// <c>run:ID</c>, <c>conversation:ID</c>, <c>loop:ID</c>, <c>agent:TYPE/PERIOD</c>, <c>team:NAME/PERIOD</c>, <c>tenant:NAME/PERIOD</c> or
    /// <c>key:DIGEST/PERIOD</c>. A rule has its pattern in place of the name. Methods also accept <c>key:TENANT/KEY/PERIOD</c>.
    /// </summary>
    public required string Id { get; init; }

    /// <summary>The name of its tenant or key, or the pattern of a rule; null for any other budget.</summary>
    public string? Covers { get; init; }

    /// <summary>Whether this is a rule, which gives each tenant or key of a pattern a budget with these limits, and spends nothing itself.</summary>
    public bool IsRule { get; init; }

    /// <summary>The id of the rule whose limits it follows; null if they were set or raised for this budget alone.</summary>
    public string? Rule { get; init; }
    public required BudgetMode Mode { get; init; }
    public bool Strict { get; init; }

    /// <summary>The limit in US dollars; null if it has none.</summary>
    public decimal? LimitUsd { get; init; }
    public long? LimitTokens { get; init; }

    /// <summary>The settled cost. It lacks the <see cref="UnknownCalls"/>.</summary>
    public decimal SpentUsd { get; init; }
    public long SpentTokens { get; init; }
    public long UnknownCalls { get; init; }

    /// <summary>The estimates of calls that are not settled yet.</summary>
    public decimal ReservedUsd { get; init; }
    public long ReservedTokens { get; init; }

    /// <summary>When the budget starts again; null for a rule, and for the budget of a run, a conversation or a loop.</summary>
    public DateTimeOffset? PeriodEndsAt { get; init; }

    /// <summary>The steps that it holds.</summary>
    public int HeldSteps { get; init; }

    /// <summary>Who set or raised it last.</summary>
    public required string ChangedBy { get; init; }
}

/// <summary>What a step may still spend under the tightest of its budgets.</summary>
/// <param name="Usd">US dollars; null if no budget limits money.</param>
/// <param name="Tokens">Tokens; null if no budget limits them.</param>
public sealed record BudgetLeft(decimal? Usd, long? Tokens);
