using System.Globalization;
using Coordination.Workers;

namespace Coordination.Faults.Node.Budgets;

/// <summary>Carries out the budget suite's commands as an operator would. Amounts are in millionths of a US dollar.</summary>
internal sealed class Treasurer(RunClient runs, BudgetClient budgets, PriceClient prices)
{
    private const string By = "suite";

    /// <summary>Returns false if the line is another suite's command.</summary>
    public async Task<bool> TryHandleAsync(string line)
    {
        switch (line.Split(' '))
        {
            case ["limit", var amount]:
                await prices.SetAsync(BudgetWork.Prices, By);
                await budgets.SetAsync(BudgetScope.Agent(BudgetWork.Spender), BudgetPeriod.Month, By, Usd(amount));
                return true;
            case ["each-key", var amount]:
                await prices.SetAsync(BudgetWork.Prices, By);
                await budgets.SetAsync(BudgetScope.Key("*"), BudgetPeriod.Month, By, Usd(amount), strict: true);
                return true;
            case ["as", var key, var run, var agentType, var calls, var count]:
                await runs.SubmitAsync(
                    BudgetWork.PlanOf(agentType, new Order(BudgetWork.Large, Number(calls), Number(count))),
                    new SubmitOptions { RunId = Guid.Parse(run), FairnessKey = key }
                );
                return true;
            case ["raise", var id, var amount]:
                await budgets.RaiseAsync(id, By, Usd(amount));
                return true;
            case ["spend", var run, var tenant, var requester, var model, var calls, var vote]:
                await SubmitAsync(
                    BudgetWork.PlanOf(BudgetWork.Spender, new Order(model, Number(calls)), bool.Parse(vote)),
                    run,
                    tenant,
                    requester
                );
                return true;
            case ["lead", var run, var tenant, var requester, var calls, var count, var amount, var strict]:
                var plan = BudgetWork.PlanOf(BudgetWork.Lead, new Order(BudgetWork.Large, Number(calls), Number(count)));
                await SubmitAsync(plan.Budget(Usd(amount), strict: bool.Parse(strict)), run, tenant, requester);
                return true;
            default:
                return false;
        }
    }

    private Task<Guid> SubmitAsync(PlanBuilder plan, string run, string tenant, string requester) =>
        runs.SubmitAsync(
            plan,
            new SubmitOptions
            {
                RunId = Guid.Parse(run),
                Tenant = tenant,
                Requester = requester,
            }
        );

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static decimal Usd(string micro) => Number(micro) / 1_000_000m;
}
