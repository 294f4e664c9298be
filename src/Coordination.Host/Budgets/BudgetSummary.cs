using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary>A budget as the command line shows it.</summary>
internal sealed record BudgetSummary
{
    public required string Id { get; init; }

    /// <inheritdoc cref="BudgetInfo.Covers"/>
    public string? Covers { get; init; }
    public required bool IsRule { get; init; }
    public string? Rule { get; init; }
    public required string Mode { get; init; }
    public required bool Strict { get; init; }
    public decimal? LimitUsd { get; init; }
    public long? LimitTokens { get; init; }

    /// <summary>The settled cost, without the <see cref="UnknownCalls"/>; null if it is entirely unknown.</summary>
    public decimal? SpentUsd { get; init; }
    public required long SpentTokens { get; init; }
    public required long UnknownCalls { get; init; }
    public required decimal ReservedUsd { get; init; }
    public required long ReservedTokens { get; init; }
    public DateTimeOffset? PeriodEndsAt { get; init; }
    public required int HeldSteps { get; init; }
    public required string ChangedBy { get; init; }

    public static BudgetSummary Of(BudgetInfo budget) =>
        new()
        {
            Id = budget.Id,
            Covers = budget.Covers,
            IsRule = budget.IsRule,
            Rule = budget.Rule,
            Mode = EnumNames.Of(budget.Mode),
            Strict = budget.Strict,
            LimitUsd = budget.LimitUsd,
            LimitTokens = budget.LimitTokens,
            SpentUsd = budget is { SpentUsd: 0, UnknownCalls: > 0 } ? null : budget.SpentUsd,
            SpentTokens = budget.SpentTokens,
            UnknownCalls = budget.UnknownCalls,
            ReservedUsd = budget.ReservedUsd,
            ReservedTokens = budget.ReservedTokens,
            PeriodEndsAt = budget.PeriodEndsAt,
            HeldSteps = budget.HeldSteps,
            ChangedBy = budget.ChangedBy,
        };

    /// <summary>Names only the limits that the budget has, because raising another one would add it.</summary>
    public static string RaiseCommand(string id, bool usd, bool tokens) =>
        PrintedCommand.Of("budgets raise", id).Option("usd", usd ? "N" : null).Option("tokens", tokens ? "N" : null).ToString();

    public string Limit() => BudgetService.DescribeLimit(LimitUsd, LimitTokens);

    public string Spent() => SpentUsd is { } usd ? $"{(UnknownCalls > 0 ? "at least " : "")}{Money.Format(usd)}" : "unknown";

    public string Policy() => BudgetService.DescribePolicy(Mode, Strict);
}
