using Coordination.Contracts.V1;
using Coordination.Faults.Node.Outside;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Faults.Node.Budgets;

/// <summary>The input of a spender.</summary>
/// <param name="Model">The model to call.</param>
/// <param name="Calls">How often to call it.</param>
/// <param name="Runs">For the lead: how many further spenders to start.</param>
internal sealed record Order(string Model, int Calls, int Runs = 0);

/// <summary>The agents, plans and prices of the budget suite.</summary>
internal static class BudgetWork
{
    public const string Spender = "spender";
    public const string Lead = "lead";
    public const string Delegate = "delegate";
    public const string Small = "gpt-4.1-mini";
    public const string Large = "gpt-4.1";

    public static readonly string[] AgentTypes = [Spender, Lead, Delegate];

    public static readonly Dictionary<string, ModelPrice> Prices = new(StringComparer.Ordinal)
    {
        [Small] = ModelPrice.FromUsd(input: 1, output: 4),
        [Large] = ModelPrice.FromUsd(input: 2, output: 8),
    };

    private static readonly string[] Voters = ["refund-a", "refund-b", "fraud-desk"];
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(20);
    private static readonly RetryPolicy Patient = new()
    {
        MaxAttempts = 20,
        BaseDelayMs = 50,
        MaxDelayMs = 500,
    };
    private static readonly DecisionPlan Vote = new()
    {
        Policy = "refund",
        Question = "Spend it?",
        Allow = "spend",
        Others = ["review"],
    };

    /// <summary>The run is named after its model, so that the checker knows the model of a call without an outcome.</summary>
    public static PlanBuilder PlanOf(string agentType, Order order, bool needsVote = false) =>
        Plan.Named(order.Model)
            .Within(Long)
            .Step("spend", agentType, order, timeout: Long, retry: Patient, decision: needsVote ? Vote : null);

    public static void AddAgents(IServiceCollection services, Uri provider)
    {
        services.AddSingleton(_ => new Models(provider));
        foreach (var type in AgentTypes)
        {
            services.AddAgent<SpendingAgent>(
                type,
                agent => (agent.Concurrency, agent.Owner) = (50, type == Spender ? "support" : "research")
            );
        }

        foreach (var voter in Voters)
        {
            services.AddVoter<SpendingVoter>(voter, agent => agent.Owner = "audit");
        }
    }
}
