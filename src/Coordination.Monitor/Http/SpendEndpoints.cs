using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>Cost by axis, and budgets with their use.</summary>
internal static class SpendEndpoints
{
    public static void MapSpend(this RouteGroupBuilder api)
    {
        api.MapGet(
            "/spend",
            async (string? by, int? days, SpendReads spend, CancellationToken ct) => Answer.Of(await spend.ReportAsync(by, days ?? 7, ct))
        );
        api.MapGet(
            "/budgets",
            async (BudgetClient budgets, CancellationToken ct) =>
                Answer.Of(new BudgetList([.. (await budgets.ListAsync(ct)).Select(BudgetView.Of)]))
        );
    }
}
