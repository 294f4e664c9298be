using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>Builds the rows of <c>spend_alert</c>. An alert's id names its cause, so each cause is reported once, whichever host sees it.</summary>
internal static class SpendAlerts
{
    /// <summary>A chain that passes either amount is reported, with or without a budget.</summary>
    public static readonly Amount ExpensiveChain = new(10_000_000, 5_000_000);

    public static Sql Warning(BudgetRow budget) => Of("budget-warning", budget, null, $"Budget {budget.Id} is 80 % used: {budget.Use()}.");

    public static Sql Exceeded(BudgetRow budget, string? agentType, string? unpricedModel) =>
        Of(
            "budget-exceeded",
            budget,
            agentType,
            $"Budget {budget.Id} {Why(budget, unpricedModel)}. {(budget.Mode == BudgetMode.Fail ? "Calls fail with BUDGET_EXCEEDED." : "Calls go on.")}"
        );

    /// <summary>The agent type is null if the budget holds a ballot.</summary>
    public static Sql Held(BudgetRow budget, string? agentType, string? unpricedModel, Spend? chain) =>
        Of(
            "budget-held",
            budget,
            agentType,
            budget is { LimitUsd: 0, LimitTokens: 0 }
                ? $"A suspected loop is held after {LoopRules.HoldAt} rounds, at agent {agentType}. It has cost {chain ?? Spend.None}. Raise budget {budget.Id} to let it go on, or cancel its runs."
                : $"Budget {budget.Id} {Why(budget, unpricedModel)}. {(agentType is null ? "New ballots" : $"Steps of agent {agentType}")} are held until a person {(unpricedModel is null ? "raises it" : "sets the price")} or cancels their runs.{NextPeriod(budget, unpricedModel)}"
        );

    private static string NextPeriod(BudgetRow budget, string? unpricedModel) =>
        Customer.IsBudget(budget.Id) && unpricedModel is null
            ? $" They resume with the next period at {budget.PeriodEnd:u}. A run whose plan sets an earlier deadline expires first, and `coordination runs continue` then resumes its work."
            : "";

    public static Sql Loop(ChainOrigin origin) =>
        Of(
            $"loop {origin.ChainId}",
            "loop",
            null,
            origin.ChainId,
            origin.AgentType,
            $"Agents such as {origin.Submitter} and {origin.AgentType} have submitted runs to each other {LoopRules.WarnAt} times, paying for models without any effect or human input. The chain began with run {origin.ChainId}."
        );

    public static Sql Expensive(Guid chainId, string agentType, Spend chain) =>
        Of(
            $"expensive-chain {chainId}",
            "expensive-chain",
            null,
            chainId,
            agentType,
            $"Run {chainId} and the runs that it has caused have used {chain.Tokens:N0} tokens so far. Their cost is {chain}."
        );

    private static string Why(BudgetRow budget, string? unpricedModel) =>
        unpricedModel is not null ? $"limits money, and model '{unpricedModel}' has no price"
        : budget.HasReached(100) ? $"is used up: {budget.Use()}"
        : $"cannot pay for the estimate of the next call: {budget.Use()}";

    private static Sql Of(string kind, BudgetRow budget, string? agentType, string message) =>
        Of($"{kind} {budget.Id} {budget.Revision}", kind, budget, BudgetRules.RunOf(budget.Id), agentType, message);

    private static Sql Of(string id, string kind, BudgetRow? budget, Guid? runId, string? agentType, string message) =>
        $"""
            INSERT INTO coordination.spend_alert (id, kind, budget_id, revision, run_id, agent_type, message, raised_at, logged)
            VALUES ({id}, {kind}, {budget?.Id}, {budget?.Revision}, {runId}, {agentType}, {Text.Bounded(message, 1_000)}, {Sql.Now}, FALSE)
            ON CONFLICT (id) DO NOTHING
            """;
}
