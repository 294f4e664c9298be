using Coordination.Client;
using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What ends the hold of a customer's budget.</summary>
internal enum Relief
{
    Raise,
    OwnLimit,
    HigherRule,
    RemovedRule,
    NextPeriod,
}

/// <summary>
/// Sets a strict rule for a group of keys. One of them needs more than its budget for a run with a child and a detached run, and another needs less.
/// The provider's bill must stop exactly at the limit, and must be exactly the cost of the work after the relief.
/// </summary>
/// <param name="Relief">What ends the hold.</param>
/// <param name="Limit">The dollars of each key, from 4 to 6. The first key needs 7, of which a run that has ended has spent 1.</param>
internal sealed record Overspend(Relief Relief, int Limit = 4) : Operation
{
    private const int Needed = 7;

    public bool Crashes { get; init; }

    /// <summary>Whether the key's ended run is erased during the hold.</summary>
    public bool Erases { get; init; }

    public static Overspend Draw(Random random) =>
        new(random.GetItems(Enum.GetValues<Relief>(), 1)[0], random.Next(4, Needed))
        {
            Crashes = random.Next(3) == 0,
            Erases = random.Next(2) == 0,
        };

    public override async Task ApplyAsync(Trial trial)
    {
        var (installation, group) = (trial.Installation, $"{Guid.NewGuid():N}");
        // As a pattern, the first key would cover the second.
        var (greedy, modest) = (
            new Shopper(installation, $"{group} 'a/*", $"{group}-1"),
            new Shopper(installation, $"{group} 'a/b", $"{group}-2")
        );
        var rule = BudgetScope.Key($"default/{group}*");
        await SetAsync(installation, rule, Limit);
        var ended = await greedy.SubmitAsync(new(greedy.Account));
        await greedy.RequireAsync(bill: 1, ended: [ended]);

        var run = await greedy.SubmitAsync(new(greedy.Account, 2) { Child = new(greedy.Account, 2), Detached = new(greedy.Account, 2) });
        await greedy.RequireAsync(bill: Limit, ended: [], isHeld: true);
        if (Erases)
            (
                await installation.Operator.GetRequiredService<ErasureClient>().EraseRunAsync(ended, cancellationToken: Token)
            ).Refusals.ShouldBeEmpty();
        await (Crashes ? installation.CrashAsync() : Task.CompletedTask);
        await modest.RequireAsync(bill: 2, ended: [await modest.SubmitAsync(new(modest.Account, 2))]);
        await greedy.RequireAsync(bill: Limit, ended: [], isHeld: true);

        await RelieveAsync(installation, rule, greedy);
        // If only the detached run was held, its parent's retention may end before the month does.
        await greedy.RequireAsync(bill: Needed, ended: Relief == Relief.NextPeriod ? [] : [run]);
        await BudgetsOf(installation).RemoveAsync(rule.IdFor(BudgetPeriod.Month), Token);
    }

    public override string ToString() =>
        $"let a key exceed its ${Limit}, {(Erases ? "erase one of its runs, " : "")}{(Crashes ? "crash, " : "")}and end the hold by {Relief}";

    /// <summary>Sets a strict monthly budget, and lets the hosts' caches age as the public method does, in skipped time if possible.</summary>
    public static async Task SetAsync(Installation installation, BudgetScope scope, decimal usd)
    {
        await using (var work = installation.Operator.GetRequiredService<IUnitOfWorkFactory>().Create(alone: true))
        {
            await BudgetsOf(installation).SetAsync(work, scope, BudgetPeriod.Month, "operator", usd, null, BudgetMode.Hold, true, Token);
            await work.CommitAsync(Token);
        }

        for (var waited = TimeSpan.Zero; waited < CustomerBudgetStore.Fresh; waited += AdmissionGate.Fresh)
            await installation.RefreshLimitsAsync();
    }

    private static BudgetClient BudgetsOf(Installation installation) => installation.Operator.GetRequiredService<BudgetClient>();

    private Task RelieveAsync(Installation installation, BudgetScope rule, Shopper greedy) =>
        Relief switch
        {
            Relief.Raise => BudgetsOf(installation).RaiseAsync(greedy.BudgetId, "operator", Needed, cancellationToken: Token),
            Relief.OwnLimit => SetAsync(installation, greedy.Scope, Needed),
            Relief.HigherRule => SetAsync(installation, rule, Needed),
            Relief.RemovedRule => BudgetsOf(installation).RemoveAsync(rule.IdFor(BudgetPeriod.Month), Token),
            _ when installation is EmbeddedInstallation => installation.PassAsync(
                BudgetRules.PeriodAt(BudgetPeriod.Month, installation.Now).End.AddMinutes(1) - installation.Now
            ),
            _ => installation
                .Operator.GetRequiredService<IUnitOfWorkFactory>()
                .ExecuteAsync($"UPDATE coordination.budget SET period_end = {Sql.Now} WHERE id = {greedy.BudgetId}", Token),
        };
}

/// <summary>A customer with a fairness key, and with an account at the provider.</summary>
internal sealed record Shopper(Installation Installation, string Key, string Account)
{
    public BudgetScope Scope => BudgetScope.Key("default", Key);

    public string BudgetId => Scope.IdFor(BudgetPeriod.Month);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public Task<Guid> SubmitAsync(Errand errand) =>
        Installation.Runs.SubmitAsync(Spender.PlanOf(errand), new() { FairnessKey = Key }, Token);

    /// <summary>Waits until the runs have completed, and all other runs of the key have too, unless its budget should hold one.</summary>
    public async Task RequireAsync(int bill, Guid[] ended, bool isHeld = false)
    {
        await Installation.SettleAsync(IsReachedAsync, Token);
        Books.Require(
            await IsReachedAsync(),
            Law.ALimitLosesNoWork,
            $"The bill of '{Key}' should be ${bill} and its work {(isHeld ? "held" : "done")}. The bill is ${Installation.Model.BillOf(Account)}."
        );

        async Task<bool> IsReachedAsync()
        {
            var runs = await Installation
                .Operator.GetRequiredService<IUnitOfWorkFactory>()
                .QueryAsync(
                    $"""
                    SELECT run_id, status, EXISTS (SELECT 1 FROM coordination.budget_wait w WHERE w.run_id = r.run_id) AS is_held
                    FROM coordination.run r WHERE fairness_key = {Key}
                    """,
                    row => (Id: row.Id("run_id"), IsDone: row.Text("status") == "Completed", IsHeld: row.Bool("is_held")),
                    Token
                );
            return Installation.Model.BillOf(Account) == bill
                && ended.All(id => runs.Any(run => run.Id == id))
                && (isHeld ? runs.Any(run => run.IsHeld) : runs.All(run => run.IsDone));
        }
    }
}
