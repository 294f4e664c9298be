using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Hosting;

public sealed class When_an_operator_repeats_a_compensation
{
    private readonly List<string> made = [];
    private readonly HashSet<string> refused = ["reverse", "notify"];

    private delegate Task Undo(AgentContext context);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task A_declared_fallback_is_not_followed_by_the_call_that_it_has_replaced(string? defaults)
    {
        var run = await UndoAsync(
            defaults,
            async context =>
            {
                try
                {
                    await CallAsync(context, "reverse");
                }
                catch (EffectFailure failure)
                {
                    context.Missing("the reversal", failure);
                    await CallAsync(context, "credit");
                }

                await CallAsync(context, "notify");
            }
        );

        made.ShouldBe(["credit", "notify"]);
        run.NotCompensated.ShouldBeEmpty();
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task An_undeclared_one_puts_that_call_in_doubt(string? defaults)
    {
        var run = await UndoAsync(
            defaults,
            async context =>
            {
                try
                {
                    await CallAsync(context, "reverse");
                }
                catch (EffectFailure)
                {
                    await CallAsync(context, "credit");
                }
            }
        );

        made.ShouldBe(["credit"]);
        run.NotCompensated.ShouldBe(["pay"]);
        run.StandingActs.ShouldContain("pay: reverse@1 (in doubt, as a reversal)");
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task A_failure_that_the_agent_has_replaced_with_its_own_is_repeated(string? defaults)
    {
        var run = await UndoAsync(
            defaults,
            async context =>
            {
                await CallAsync(context, "unlock");
                try
                {
                    await Task.WhenAll(CallAsync(context, "reverse"), CallAsync(context, "notify"));
                }
                catch (EffectFailure)
                {
                    throw new PermanentFailure("The bank has refused.");
                }
            }
        );

        made.ShouldBe(["unlock", "reverse", "notify"], ignoreOrder: true);
        run.NotCompensated.Concat(run.StandingActs).ShouldBeEmpty();
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task An_undeclared_fallback_that_has_failed_halfway_puts_the_first_call_in_doubt(string? defaults)
    {
        var run = await UndoAsync(
            defaults,
            async context =>
            {
                try
                {
                    await CallAsync(context, "reverse");
                }
                catch (EffectFailure)
                {
                    await CallAsync(context, "credit");
                    await CallAsync(context, "notify");
                }
            }
        );

        made.ShouldBe(["credit"]);
        run.StandingActs.ShouldContain("pay: reverse@1 (in doubt, as a reversal)");
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task A_child_run_that_has_acted_before_it_failed_is_not_replaced(string? defaults)
    {
        var run = await UndoAsync(defaults, context => context.CallAsync<string>("back", "halves", new Order(false)));

        made.ShouldBe(["credit"]);
        run.NotCompensated.ShouldBe(["pay"]);
    }

    private Task CallAsync(AgentContext context, string tool) =>
        context.Effect(
            tool,
            EffectClass.Keyed,
            new { },
            (_, _) =>
            {
                lock (made)
                    made.Add(refused.Contains(tool) ? throw new PermanentFailure("Refused.") : tool);
                return Task.CompletedTask;
            }
        );

    private async Task<RunInfo> UndoAsync(string? defaults, Undo undo)
    {
        await using var test = await CoordinationTestHost.StartAsync(
            c => c.Services.AddSingleton(undo).AddSingleton(this).AddAgent<Payer>("payer").AddAgent<Halves>("halves"),
            new() { Defaults = defaults },
            Token
        );
        var plan = Plan.Named("payout")
            .Step("pay", "payer", new Order(false), compensateWith: "payer")
            .Step("end", "payer", new Order(true), after: ["pay"]);
        var run = await test.Runs.SubmitAsync(plan);
        (await test.RunToEndAsync(run)).NotCompensated.ShouldBe(["pay"]);

        refused.Clear();
        await test.Runs.UndoAsync(run, "ana");
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));
        return (await test.Runs.GetAsync(run))!;
    }

    private sealed record Order(bool Fails);

    private sealed class Halves(When_an_operator_repeats_a_compensation test) : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await test.CallAsync(context, "credit");
            await test.CallAsync(context, "reverse");
            return "done";
        }
    }

    private sealed class Payer(Undo undo) : ICompensatingAgent<Order, string>
    {
        public Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            input.Fails
                ? throw new PermanentFailure("No.")
                : context.Effect("pay", EffectClass.Keyed, input, (key, _) => Task.FromResult(key));

        public Task CompensateAsync(Order input, string output, AgentContext context, CancellationToken cancellationToken) => undo(context);
    }
}
