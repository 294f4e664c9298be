namespace Coordination.Sagas.Runs;

/// <summary>What a host does about agent types that keep submitting runs to each other.</summary>
public enum LoopPolicy
{
    /// <summary>People are notified after 20 rounds, and the work goes on.</summary>
    Warn,

    /// <summary>After 50 rounds, the next paid call also waits until a person gives the loop a budget or cancels it.</summary>
    Hold,
}

/// <summary>Recognizes a loop by the shape of its chain. Pure.</summary>
internal static class LoopRules
{
    public const int WarnAt = 20;
    public const int HoldAt = 50;

    /// <summary>A run inherits at most this many budgets besides those of its customer: the outermost ones, and the newest.</summary>
    private const int MaxBudgets = 8;

    /// <summary>Counts consecutive submissions, each by another agent type than the one before, from runs that only paid for models.</summary>
    public static int StreakAfter(ChainOrigin origin) =>
        origin is { OnlyPaidForModels: true, HasAnswers: false } && origin.AgentType != origin.Submitter ? origin.Streak + 1 : 0;

    public static List<string> With(this List<string> budgets, string id)
    {
        if (budgets.Contains(id))
            return budgets;
        var counted = budgets.FindAll(one => !Customer.IsBudget(one));
        var dropped = counted
            .Skip(counted.Count < MaxBudgets ? MaxBudgets : MaxBudgets - 2)
            .Where(one => one != BudgetRules.Compensation && !one.StartsWith("loop:", StringComparison.Ordinal));
        return [.. budgets.Except(dropped, StringComparer.Ordinal), id];
    }
}

/// <summary>The run and step that caused a submission.</summary>
internal sealed record ChainOrigin
{
    public required Guid RunId { get; init; }
    public required Guid ChainId { get; init; }

    /// <summary>The requester of the chain's first run.</summary>
    public required string Requester { get; init; }

    /// <summary>The agent type that submits now, and the one that submitted its run.</summary>
    public required string AgentType { get; init; }
    public required string? Submitter { get; init; }
    public required int Streak { get; init; }
    public required string? Budgets { get; init; }
    public required bool IsCompensating { get; init; }
    public required bool HasAnswers { get; init; }

    /// <summary>Whether the run has called a model, and has made no effect other than this submission.</summary>
    public bool OnlyPaidForModels { get; init; }

    /// <summary>The run's priority and fairness key, which a run that it submits inherits.</summary>
    public string? Priority { get; init; }
    public string? FairnessKey { get; init; }
}
