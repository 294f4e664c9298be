using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Settled cost, broken down along one axis. The rows and the rest add up to the total exactly.</summary>
/// <param name="By">The axis.</param>
/// <param name="Since">The start of the first UTC day.</param>
/// <param name="Total">All calls since then.</param>
/// <param name="Rows">The 500 most expensive groups. Days are listed newest first.</param>
/// <param name="Rest">The sum of all other groups.</param>
internal sealed record SpendReport(string By, DateTimeOffset Since, Spend Total, IReadOnlyList<SpendRow> Rows, Spend Rest);

/// <summary>One group of calls. The key is null for calls without a team, owner or requester.</summary>
internal sealed record SpendRow(string? Key, Spend Spend);

/// <summary>The rules, and up to 1,000 budgets: those that hold steps, the periodic ones, and those of runs that were used within a day.</summary>
internal sealed record BudgetList(IReadOnlyList<BudgetView> Rows);

/// <summary>A budget, with its use in the current period.</summary>
/// <param name="Id"><c>run:ID</c>, <c>loop:ID</c>, <c>agent:TYPE/PERIOD</c>, <c>team:NAME/PERIOD</c>, <c>tenant:NAME/PERIOD</c> or <c>key:DIGEST/PERIOD</c>.</param>
/// <param name="Mode"><c>hold</c>, <c>fail</c> or <c>warn</c>.</param>
/// <param name="RunId">Its run, or the first run of its loop.</param>
/// <param name="LimitMicroUsd">Null if it does not limit money. Both limits are 0 for a loop that has not been raised.</param>
/// <param name="LimitTokens">Null if it does not limit tokens.</param>
/// <param name="SpentMicroUsd">The settled cost. It lacks the calls of unknown cost.</param>
/// <param name="SpentTokens">The settled tokens.</param>
/// <param name="UnknownCalls">Calls whose cost is unknown.</param>
/// <param name="PeriodEndsAt">When it starts again; null for the budget of a run or a loop.</param>
/// <param name="HeldSteps">The steps that it holds.</param>
internal sealed record BudgetView(
    string Id,
    string Mode,
    Guid? RunId,
    long? LimitMicroUsd,
    long? LimitTokens,
    long SpentMicroUsd,
    long SpentTokens,
    long UnknownCalls,
    DateTimeOffset? PeriodEndsAt,
    int HeldSteps
)
{
    /// <summary>Whether it charges the most that a call can cost.</summary>
    public bool Strict { get; init; }

    /// <summary>The name of its tenant or key, or the pattern of a rule.</summary>
    public string? Covers { get; init; }

    /// <summary>Whether this is a rule, which gives each customer of a pattern a budget, and spends nothing itself.</summary>
    public bool IsRule { get; init; }

    /// <summary>The id of the rule whose limits it follows.</summary>
    public string? Rule { get; init; }

    public static BudgetView Of(BudgetInfo budget) =>
        new(
            budget.Id,
            EnumNames.Of(budget.Mode),
            BudgetRules.RunOf(budget.Id),
            budget.LimitUsd is { } usd ? Money.Micro(usd) : null,
            budget.LimitTokens,
            Money.Micro(budget.SpentUsd),
            budget.SpentTokens,
            budget.UnknownCalls,
            budget.PeriodEndsAt,
            budget.HeldSteps
        )
        {
            Strict = budget.Strict,
            Covers = budget.Covers,
            IsRule = budget.IsRule,
            Rule = budget.Rule,
        };
}

/// <summary>A budget that holds steps until a person raises it or cancels their runs.</summary>
/// <param name="BudgetId">The budget.</param>
/// <param name="Message">Why it holds them.</param>
/// <param name="HeldSteps">How many it holds.</param>
internal sealed record BudgetHold(string BudgetId, string Message, int HeldSteps)
{
    /// <summary>The name of its tenant or key, if it has one.</summary>
    public string? Covers { get; init; }
}

/// <summary>An open row of <c>coord_v1_spend_alerts</c>, with the owner of its agent type. The hold is null unless it waits for a person.</summary>
internal sealed record SpendAlert(
    string Id,
    string Kind,
    string Message,
    DateTimeOffset RaisedAt,
    Guid? RunId,
    string? AgentType,
    string? Owner,
    BudgetHold? Hold
)
{
    /// <summary>The rule that its budget shares with other customers.</summary>
    public string? Rule { get; init; }
}
