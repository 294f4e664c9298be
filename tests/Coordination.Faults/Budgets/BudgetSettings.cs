namespace Coordination.Faults.Budgets;

/// <summary>The size of a run of the budget suite.</summary>
public sealed record BudgetSettings
{
    public int Seed { get; init; } = 1;

    /// <summary>Half of them share the budget of their agent type, and half that of a plan.</summary>
    public int Spenders { get; init; } = 12;

    /// <summary>The model calls of each spender.</summary>
    public int Calls { get; init; } = 10;

    /// <summary>The planned kills at each failpoint.</summary>
    public int Kills { get; init; } = 1;

    /// <summary>A worker is killed after one to three times as many hits of its failpoint.</summary>
    public int Hits { get; init; } = 3;

    /// <summary>About how often each budget is used up and raised.</summary>
    public int Raises { get; init; } = 1;

    /// <summary>Without it, the plan's budget underestimates its calls, and the suite must fail.</summary>
    public bool IsStrict { get; init; } = true;

    /// <summary>The node program of the workers, if it is that of an earlier release.</summary>
    public string? WorkerProgram { get; init; }

    /// <summary>How long the provider takes to answer.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>How long the work may take.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(90);

    public static BudgetSettings Short => new();

    public static BudgetSettings Full =>
        new()
        {
            Spenders = 100,
            Calls = 50,
            Kills = 6,
            Hits = 60,
            Raises = 7,
            Latency = TimeSpan.FromMilliseconds(50),
            MaxWait = TimeSpan.FromMinutes(10),
        };
}
