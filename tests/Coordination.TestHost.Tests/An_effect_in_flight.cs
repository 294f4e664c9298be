using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

/// <summary>A step makes a read and a charge at once. Both pass on their tokens, and the bank answers when the test lets it.</summary>
public sealed class An_effect_in_flight
{
    private static readonly AgentContract<Order, bool> Contract = new("shop");
    private static readonly AgentContract<Order, bool> Sibling = new("stock");

    private readonly Bank bank = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cancelled")]
    [InlineData("failed")]
    [InlineData("expired")]
    public async Task Finishes_and_is_undone_when_its_run_ends(string status)
    {
        await using var test = await StartAsync();
        var plan = Plan.Named("order").Step("shop", "shop", new Order());
        plan = status == "failed" ? plan.Step("stock", "stock", new Order()) : plan;
        plan = status == "expired" ? plan.Within(TimeSpan.FromSeconds(TestSize.Of(5, 15))) : plan;
        var run = await test.Runs.SubmitAsync(plan.Build(), cancellationToken: Token);
        await bank.Busy.WaitAsync(Token);

        await (status == "cancelled" ? test.Runs.CancelAsync(run, "ada", cancellationToken: Token) : Task.CompletedTask);
        await bank.ReadAborted.Task.WaitAsync(Token);
        bank.Answer.SetResult();

        var end = await test.RunToEndAsync(run, Token);
        (end.Status, bank.Refunds).ShouldBe((status, 1));
        end.StandingActs.ShouldBeEmpty();
    }

    [Fact]
    public async Task May_take_longer_than_the_grace_of_a_cancelled_agent()
    {
        await using var test = await StartAsync();
        var run = await CancelAsync(test);

        await Task.Delay(test.Services.GetRequiredService<WorkerOptions>().CancelGrace * 2, Token);
        bank.Answer.SetResult();

        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldBeEmpty();
        bank.Refunds.ShouldBe(1);
    }

    [Fact]
    public async Task That_is_declined_meanwhile_leaves_nothing()
    {
        await using var test = await StartAsync();
        var run = await CancelAsync(test);

        bank.Answer.SetException(new PermanentFailure("Declined."));

        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldBeEmpty();
        bank.Refunds.ShouldBe(0);
    }

    [Fact]
    public async Task Is_aborted_by_a_forced_cancellation()
    {
        await using var test = await StartAsync();
        var run = await CancelAsync(test);

        await test.Runs.CancelAsync(run, "ada", force: true, cancellationToken: Token);

        await ShouldBeInDoubtAsync(test, run);
    }

    [Fact]
    public async Task Is_aborted_by_any_cancellation_under_older_defaults()
    {
        await using var test = await StartAsync(defaults: "0.6");

        await ShouldBeInDoubtAsync(test, await CancelAsync(test));
    }

    private async Task ShouldBeInDoubtAsync(CoordinationTestHost test, Guid run)
    {
        // The run's grace and the call's timeout are longer.
        await bank.ChargeAborted.Task.WaitAsync(TimeSpan.FromSeconds(20), Token);
        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldHaveSingleItem().ShouldContain("charge@1");
        bank.Refunds.ShouldBe(0);
    }

    private async Task<Guid> CancelAsync(CoordinationTestHost test)
    {
        var run = (await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;
        await bank.Busy.WaitAsync(Token);
        await test.Runs.CancelAsync(run, "ada", cancellationToken: Token);
        await bank.ReadAborted.Task.WaitAsync(Token);
        return run;
    }

    private Task<CoordinationTestHost> StartAsync(string defaults = TestDefaults.Newest) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(bank).AddAgent<Shop>(Contract).AddAgent<Stock>(Sibling),
            new() { Defaults = defaults },
            Token
        );

    private sealed record Order(int Id = 1);

    private sealed class Bank
    {
        private readonly TaskCompletionSource reading = Signal();
        private readonly TaskCompletionSource charging = Signal();

        public Task Busy => Task.WhenAll(reading.Task, charging.Task);
        public TaskCompletionSource Answer { get; } = Signal();
        public TaskCompletionSource ReadAborted { get; } = Signal();
        public TaskCompletionSource ChargeAborted { get; } = Signal();
        public int Refunds { get; set; }

        public Task ReadAsync(string key, CancellationToken cancellationToken) =>
            CallAsync(reading, Signal().Task, ReadAborted, cancellationToken);

        public Task ChargeAsync(string key, CancellationToken cancellationToken) =>
            CallAsync(charging, Answer.Task, ChargeAborted, cancellationToken);

        private static TaskCompletionSource Signal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

        private static async Task CallAsync(
            TaskCompletionSource started,
            Task answer,
            TaskCompletionSource aborted,
            CancellationToken cancellationToken
        )
        {
            started.SetResult();
            try
            {
                await answer.WaitAsync(cancellationToken);
            }
            catch (OperationCanceledException)
            {
                aborted.SetResult();
                throw;
            }
        }
    }

    private sealed class Shop(Bank bank) : IAgent<Order, bool>, IUndoingAgent
    {
        public void Undo(UndoList undo) => undo.Add("charge", EffectClass.Keyed, (_, _, _) => Task.FromResult(++bank.Refunds));

        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await Task.WhenAll(
                context.Effect("balance", EffectClass.Pure, input, bank.ReadAsync),
                context.Effect("charge", EffectClass.Keyed, input, bank.ChargeAsync)
            );
            return true;
        }
    }

    private sealed class Stock(Bank bank) : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await bank.Busy.WaitAsync(cancellationToken);
            throw new PermanentFailure("Out of stock.");
        }
    }
}
