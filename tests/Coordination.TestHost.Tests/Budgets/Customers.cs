using Coordination.Client;
using Coordination.Persistence;
using Coordination.TestHost.Tests.Hosting;
using Coordination.TestHost.Tests.Laws;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Budgets;

/// <summary>A test host with spenders, whose clock begins on the second day of a month.</summary>
internal sealed class Customers(CoordinationTestHost test) : IAsyncDisposable
{
    public CoordinationTestHost Test => test;
    public BudgetClient Budgets => Get<BudgetClient>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<Customers> StartAsync(Action<CoordinationBuilder>? configure = null)
    {
        var test = await CoordinationTestHost.StartAsync(
            coordination =>
            {
                Spender.AddTo(coordination.Services, new MeteredModel());
                configure?.Invoke(coordination);
            },
            new() { ReplayEveryStep = false },
            Token
        );
        var customers = new Customers(test);
        await customers.SkipToNextMonthAsync();
        return customers;
    }

    public T Get<T>()
        where T : notnull => test.Services.GetRequiredService<T>();

    public int BillOf(string account) => Get<MeteredModel>().BillOf(account);

    public Task SkipToNextMonthAsync() =>
        test.AdvanceAsync(BudgetRules.PeriodAt(BudgetPeriod.Month, test.Now()).End.AddDays(1) - test.Now(), Token);

    /// <summary>Sets a budget, and skips the two seconds that the public method waits.</summary>
    public async Task SetAsync(BudgetScope scope, decimal usd, BudgetPeriod period = BudgetPeriod.Month, BudgetMode mode = BudgetMode.Hold)
    {
        await using (var work = Get<IUnitOfWorkFactory>().Create(alone: true))
        {
            await Budgets.SetAsync(work, scope, period, "ana", usd, tokens: null, mode, strict: false, Token);
            await work.CommitAsync(Token);
        }

        await test.AdvanceAsync(CustomerBudgetStore.Fresh, Token);
    }

    /// <summary>Submits a run, and waits until it has ended or is held.</summary>
    public async Task<Guid> RunAsync(string? key, Errand errand, string tenant = "default", TimeSpan? within = null)
    {
        var plan = within is { } time ? Spender.PlanOf(errand).Within(time) : Spender.PlanOf(errand);
        var run = await test.Runs.SubmitAsync(plan, new() { FairnessKey = key, Tenant = tenant }, Token);
        await SettleAsync();
        return run;
    }

    public async Task SettleAsync()
    {
        await test.AdvanceAsync(TimeSpan.Zero, Token);
        await Get<Sagas.Runs.SpendSettler>().SettleAsync(Token);
        await test.AdvanceAsync(TimeSpan.Zero, Token);
    }

    public async Task<string> StatusAsync(Guid run) => (await test.Runs.GetAsync(run, Token))!.Status;

    public Task<BudgetInfo?> OfKeyAsync(string key) => Budgets.FindAsync($"key:default/{key}/month", Token);

    public ValueTask DisposeAsync() => test.DisposeAsync();
}
