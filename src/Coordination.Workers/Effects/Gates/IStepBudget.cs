namespace Coordination.Workers;

/// <summary>What an attempt knows about prices and budgets.</summary>
internal interface IStepBudget
{
    ModelPrice? PriceOf(PriceLookup model);

    Task<BudgetLeft> LeftAsync(CancellationToken cancellationToken);
}
