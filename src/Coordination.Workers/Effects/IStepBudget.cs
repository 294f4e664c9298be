namespace Coordination.Workers;

/// <summary>What an attempt knows about prices and budgets.</summary>
internal interface IStepBudget
{
    ModelPrice? PriceOf(string? model, string? provider);

    Task<BudgetLeft> LeftAsync(CancellationToken cancellationToken);
}
