namespace Coordination.Faults.Budgets;

/// <summary>The node's agent types, as the checker knows them.</summary>
internal static class Agents
{
    /// <summary>Three agents and three voters.</summary>
    public const int Count = 6;

    public static readonly string[] OfType = ["spender"];
    public static readonly string[] OfPlan = ["lead", "delegate"];

    /// <summary>The agent types whose calls a budget covers.</summary>
    public static string[] Under(string budgetId) => budgetId.StartsWith("run:", StringComparison.Ordinal) ? OfPlan : OfType;

    /// <summary>No budget covers the voters.</summary>
    public static bool IsCovered(string agentType) => OfType.Contains(agentType) || OfPlan.Contains(agentType);

    public static string OwnerOf(string agentType) =>
        OfType.Contains(agentType) ? "support"
        : OfPlan.Contains(agentType) ? "research"
        : "audit";
}

/// <summary>What the budget suite is judged by.</summary>
internal sealed record BudgetEvidence
{
    public bool IsStrict { get; init; } = true;

    /// <summary>The runs and ballots, by id.</summary>
    public required IReadOnlyDictionary<Guid, Source> Sources { get; init; }
    public required IReadOnlyList<ModelCall> Calls { get; init; }

    /// <summary>Every committed state of a budget.</summary>
    public required IReadOnlyList<BudgetState> States { get; init; }
    public required IReadOnlyList<BudgetState> Final { get; init; }

    /// <summary>The provider's bills before each raise and at the end.</summary>
    public required IReadOnlyList<Bill> Bills { get; init; }

    /// <summary>For each charge without an intent, whether the ledger still has it.</summary>
    public required IReadOnlyList<bool> UnusedCharges { get; init; }
    public required IReadOnlyList<(Axes Axes, Cost Cost)> Spend { get; init; }
    public required IReadOnlyDictionary<(Guid Run, string Scope), Cost> RunCosts { get; init; }
}

/// <summary>A run that the suite has submitted.</summary>
internal sealed record Submission(Guid RunId, string Tenant, string Requester);

/// <summary>A run or a ballot.</summary>
/// <param name="Root">The submission that caused it.</param>
/// <param name="Parent">The run in whose total it counts; null for a submitted or detached run.</param>
internal sealed record Source(Submission Root, Guid? Parent, string Model);

/// <summary>The intent of a model call in the journal, with the cost and tokens of its outcome if it has one.</summary>
internal sealed record ModelCall(Guid RunId, string AgentType, string Day, bool WasCharged, long? Usd, long? Tokens);

internal sealed record BudgetState(string Id, long Limit, long Spent, long Reserved);

internal sealed record Bill(string BudgetId, long Limit, long Usd);

internal sealed record Axes(string Day, string Tenant, string? Team, string AgentType, string? Owner, string? Requester, string Model);
