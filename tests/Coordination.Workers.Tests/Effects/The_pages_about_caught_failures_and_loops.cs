using Coordination.Contracts;

namespace Coordination.Workers.Tests.Effects;

/// <summary>The manual's examples of a caught failure and a loop, and the fallback and the settings of docs/guides/child-runs.md.</summary>
public sealed class The_pages_about_caught_failures_and_loops
{
    private static readonly EffectTool Rent = new("rent", EffectClass.Keyed);

    private readonly Order order = new("ann");
    private readonly List<string> keys = [];
    private readonly TestAgentContext first = new() { Defaults = "0.7" };

    public sealed record Order(string Account);

    public sealed record Receipt(string Source);

    [Fact]
    public async Task Charges_the_wallet_once_after_the_card_is_declined()
    {
        (await RunAsync(first)).Source.ShouldBe("wallet");
        (await RunAsync(await first.NextAttemptAsync())).Source.ShouldBe("wallet");

        keys.Count.ShouldBe(2);

        async Task<Receipt> RunAsync(AgentContext context)
        {
            try
            {
                return await context.Effect("card", EffectClass.Keyed, order, ChargeCardAsync);
            }
            catch (EffectFailure)
            {
                return await context.Effect("wallet", EffectClass.Keyed, order, ChargeWalletAsync);
            }
        }
    }

    [Fact]
    public async Task Pays_each_month_under_its_own_key()
    {
        string[] months = ["may", "june"];

        await RunAsync(first);
        await RunAsync(await first.NextAttemptAsync());

        keys.Count.ShouldBe(2);
        keys.ShouldBeUnique();

        async Task RunAsync(AgentContext context)
        {
            foreach (var month in months)
                await context.Effect(Rent with { Key = month }, order, ChargeWalletAsync);
        }
    }

    [Fact]
    public async Task Books_a_train_after_the_flight_has_failed()
    {
        var (context, token) = (first, TestContext.Current.CancellationToken);
        context.Runs["flight"] = new RunInfo
        {
            RunId = Guid.NewGuid(),
            Status = "failed",
            Reason = ReasonCode.NonRetryable,
        };
        context.Runs["train"] = TestAgentContext.Completed("trains", new Receipt("train"));

        (await RunAsync()).Source.ShouldBe("train");

        async Task<Receipt> RunAsync()
        {
            try
            {
                return await context.CallAsync("flight", Agents.Flights, order, token);
            }
            catch (RunFailure failure) when (failure.Run.StandingActs.Count == 0)
            {
                return await context.CallAsync("train", Agents.Trains, order, token);
            }
        }
    }

    [Fact]
    public async Task Gives_a_child_run_its_settings()
    {
        var (context, token) = (first, TestContext.Current.CancellationToken);
        context.Runs["flight"] = TestAgentContext.Completed("flights", new Receipt("flight"));

        await context.CallAsync("flight", Agents.Flights, order, plan => plan.Locks("account/{/account}").Budget(usd: 1), token);

        context.Called["flight"].Budget.ShouldNotBeNull();
    }

    private Task<Receipt> ChargeCardAsync(string key, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        keys.Add(key);
        return Task.FromException<Receipt>(new PermanentFailure("Declined."));
    }

    private Task<Receipt> ChargeWalletAsync(string key, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        keys.Add(key);
        return Task.FromResult(new Receipt("wallet"));
    }

    private static class Agents
    {
        public static AgentContract<Order, Receipt> Flights { get; } = new("flights");
        public static AgentContract<Order, Receipt> Trains { get; } = new("trains");
    }
}
