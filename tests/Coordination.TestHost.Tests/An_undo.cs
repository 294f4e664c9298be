using Coordination.Contracts;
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

    [Fact]
    public async Task Of_an_MCP_tool_that_has_answered_with_an_error_waits_for_an_operator()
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

        (await UndoAsync(test, run)).NotCompensated.ShouldBeEmpty();
        undone.ShouldBe(["hold", "mcp:bank/charge"]);
    }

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

    private static Task<CoordinationTestHost> StartAsync(Func<AgentContext, Task> work, Action<UndoList> declare) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(work).AddSingleton(declare).AddAgent<Shop>(Contract),
            new() { Defaults = TestDefaults.Newest },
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
