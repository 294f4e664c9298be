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

    internal string IdFor(BudgetPeriod period) => $"{Kind}:{Name}/{EnumNames.Of(period)}";
}

/// <summary>A budget, with its use in the current period.</summary>
public sealed record BudgetInfo
{
    /// <summary><c>run:ID</c>, <c>conversation:ID</c>, <c>loop:ID</c>, <c>agent:TYPE/PERIOD</c> or <c>team:NAME/PERIOD</c>.</summary>
    public required string Id { get; init; }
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

    /// <summary>When the budget starts again; null for that of a run, a conversation or a loop.</summary>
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
