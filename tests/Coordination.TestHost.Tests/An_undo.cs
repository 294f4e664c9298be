using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

public sealed class An_undo
{
    private static readonly AgentContract<Order, bool> Contract = new("shop");

    private readonly List<string> undone = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Gets_the_text_that_its_effect_has_had()
    {
        await using var test = await StartAsync(
            context => Act(context, "charge", "Rene\u0301"),
            undo => undo.Add("charge", EffectClass.Keyed, (effect, _, _) => Note(effect.Arguments<Order>().Account))
        );

        await FailAsync(test);

        undone.ShouldBe(["Rene\u0301"]);
    }

    [Fact]
    public async Task Begins_with_the_effect_that_was_made_last_although_it_was_tried_first()
    {
        var isDeclined = true;
        await using var test = await StartAsync(
            async context =>
            {
                try
                {
                    await Charge();
                }
                catch (EffectFailure)
                {
                    await Act(context, "hold");
                    await Charge();
                }

                Task Charge() =>
                    context.Effect(
                        "charge",
                        EffectClass.Keyed,
                        new Order(),
                        (_, _) => Interlocked.Exchange(ref isDeclined, false) ? throw new PermanentFailure("Declined.") : Task.CompletedTask
                    );
            },
            undo => undo.Add("charge", EffectClass.Keyed, Note).Add("hold", EffectClass.Keyed, Note)
        );

        await FailAsync(test);

        undone.ShouldBe(["charge", "hold"]);
    }

    [Theory]
    [InlineData("happened", 1)]
    [InlineData("did-not-happen", 2)]
    public async Task In_doubt_holds_up_no_other_and_can_be_finished(string verdict, int letters)
    {
        await using var test = await StartAsync(
            async context =>
            {
                await Act(context, "charge");
                await Act(context, "mail");
            },
            undo => undo.Add("charge", EffectClass.Keyed, Note).Add("mail", EffectClass.Irreversible, LoseFirstAnswerAsync)
        );

        var run = await FailAsync(test);
        undone.ShouldBe(["mail", "charge"]);
        run.NotCompensated.ShouldBe(["shop"]);

        var doubt = (
            await test.Services.GetRequiredService<EffectClient>().ListAsync(run.RunId, "indoubt", cancellationToken: Token)
        ).Single();
        await test.Runs.AnswerAsync(run.RunId, doubt.StepId, doubt.QuestionId, new { verdict }, "ada", Token);
        (await UndoAsync(test, run)).NotCompensated.ShouldBeEmpty();
        (undone.Count(tool => tool == "mail"), undone.Count(tool => tool == "charge")).ShouldBe((letters, 1));

        async Task LoseFirstAnswerAsync(PerformedEffect effect, string key, CancellationToken cancellationToken)
        {
            await Note(effect.Tool);
            _ = undone.Count == 1 ? throw new TimeoutException() : 0;
        }
    }

    [Theory, InlineData("happened", 1), InlineData("did-not-happen", 0)]
    public async Task Of_an_MCP_tool_that_has_answered_with_an_error_waits_for_a_verdict_on_that_call(string verdict, int refunds)
    {
        await using var test = await StartAsync(
            async context =>
            {
                await Act(context, "hold");
                await context.Effect("mcp:bank/charge", EffectClass.Keyed, new Order(), (_, _) => Task.FromResult(new { isError = true }));
            },
            undo => undo.Add("hold", EffectClass.Keyed, Note).Add("mcp:bank/charge", EffectClass.Keyed, Note)
        );

        var run = await FailAsync(test);
        undone.ShouldBe(["hold"]);
        run.StandingActs.ShouldBe(["shop: mcp:bank/charge@1 (done)"]);

        (await UndoAsync(test, run)).NotCompensated.ShouldNotBeEmpty();
        undone.ShouldBe(["hold"]);

        var effects = await test.Services.GetRequiredService<EffectClient>().ListAsync(run.RunId, cancellationToken: Token);
        var charge = effects.Single(effect => effect.Tool == "mcp:bank/charge@1");
        await test.Runs.AnswerAsync(run.RunId, charge.StepId, charge.QuestionId, new { verdict }, "ada", Token);
        var end = await UndoAsync(test, run);
        (end.NotCompensated.Count, end.StandingActs.Count, undone.Count(tool => tool == "mcp:bank/charge")).ShouldBe((0, 0, refunds));
    }

    [Theory]
    [InlineData(EffectClass.Keyed)]
    [InlineData(EffectClass.Irreversible)]
    public async Task For_another_major_version_leaves_the_effect_standing_until_the_right_one_is_added(EffectClass effectClass)
    {
        string[] names = ["charge"];
        await using var test = await StartAsync(
            async context =>
            {
                await Act(context, "charge");
                names = ["charge@2"];
            },
            undo => Array.ForEach(names, name => undo.Add(name, effectClass, (_, _, _) => Note(name)))
        );

        var run = await FailAsync(test);
        undone.ShouldBeEmpty();
        run.StandingActs.ShouldBe(["shop: charge@1 (done)"]);
        (await DetailAsync(test, run)).ShouldContain("no undo of 'charge@1'");

        names = ["charge@1", "charge@2"];
        (await UndoAsync(test, run)).StandingActs.ShouldBeEmpty();
        undone.ShouldBe(["charge@1"]);
    }

    [Fact]
    public async Task Without_a_version_does_not_get_the_effect_of_a_later_build()
    {
        string[] names = ["charge@2"];
        await using var test = await StartAsync(
            async context =>
            {
                await ChargeInVersion2(context);
                names = ["charge"];
            },
            undo => Array.ForEach(names, name => undo.Add(name, EffectClass.Keyed, Note))
        );

        (await FailAsync(test)).StandingActs.ShouldBe(["shop: charge@2 (done)"]);

        undone.ShouldBeEmpty();
    }

    [Fact]
    public async Task That_was_not_declared_for_a_new_major_version_stops_the_step_before_the_effect()
    {
        await using var test = await StartAsync(ChargeInVersion2, undo => undo.Add("charge", EffectClass.Keyed, Note));

        var run = await FailAsync(test);

        undone.ShouldBeEmpty();
        run.StandingActs.ShouldBeEmpty();
        (await DetailAsync(test, run)).ShouldContain("no undo of 'charge@2'");
    }

    [Fact]
    public async Task Without_a_version_gets_every_version_under_older_defaults()
    {
        await using var test = await StartAsync(
            ChargeInVersion2,
            undo => undo.Add("charge", EffectClass.Keyed, (effect, _, _) => Note($"{effect.Major}")),
            defaults: "0.6"
        );

        await FailAsync(test);

        undone.ShouldBe(["2"]);
    }

    private static Task ChargeInVersion2(AgentContext context) =>
        context.Effect(new EffectTool("charge", EffectClass.Keyed) { Major = 2 }, new Order(), (_, _) => Task.CompletedTask);

    private static async Task<string> DetailAsync(CoordinationTestHost test, RunInfo run) =>
        (
            await test
                .Services.GetRequiredService<IUnitOfWorkFactory>()
                .QueryAsync($"SELECT detail FROM coordination.coord_v1_steps WHERE run_id = {run.RunId}", row => row.Text("detail"), Token)
        ).Single();

    private static Task Act(AgentContext context, string tool, string account = "ada") =>
        context.Effect(tool, EffectClass.Keyed, new Order(account), (_, _) => Task.CompletedTask);

    private static async Task<RunInfo> FailAsync(CoordinationTestHost test) =>
        await test.RunToEndAsync((await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId, Token);

    private static async Task<RunInfo> UndoAsync(CoordinationTestHost test, RunInfo run)
    {
        await test.Runs.UndoAsync(run.RunId, "ada", cancellationToken: Token);
        await test.AdvanceAsync(TimeSpan.FromMinutes(1), Token);
        return (await test.Runs.GetAsync(run.RunId, Token))!;
    }

    private static Task<CoordinationTestHost> StartAsync(
        Func<AgentContext, Task> work,
        Action<UndoList> declare,
        string defaults = TestDefaults.Newest
    ) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(work).AddSingleton(declare).AddAgent<Shop>(Contract),
            new() { Defaults = defaults },
            Token
        );

    private Task Note(PerformedEffect effect, string key, CancellationToken cancellationToken) => Note(effect.Tool);

    private Task Note(string what)
    {
        undone.Add(what);
        return Task.CompletedTask;
    }

    private sealed record Order(string Account = "ada");

    private sealed class Shop(Func<AgentContext, Task> work, Action<UndoList> declare) : IAgent<Order, bool>, IUndoingAgent
    {
        public void Undo(UndoList undo) => declare(undo);

        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await work(context);
            throw new PermanentFailure("Out of stock.");
        }
    }
}
