using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Hosting;

public sealed class When_an_operator_gives_up_an_effect
{
    private static readonly AgentContract<Order, bool> Contract = new("shop");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("happened", 1), InlineData("did-not-happen", 0)]
    public async Task It_can_still_be_resolved_and_then_undone(string verdict, int expected)
    {
        List<string> refunds = [];
        await using var test = await CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(refunds).AddAgent<Shop>(Contract),
            new() { Defaults = TestDefaults.Newest },
            Token
        );
        var run = (await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;
        await test.AdvanceAsync(TimeSpan.Zero, Token);
        var question = (await test.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem().QuestionId;
        await test.AnswerAsync(run, question, new { verdict = "compensate" }, Token);
        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldBe(["shop: charge@1 (in doubt)"]);

        await test.Runs.AnswerAsync(run, "shop", question, new { verdict }, "ada", Token);
        await test.AdvanceAsync(TimeSpan.Zero, Token);
        await test.Runs.UndoAsync(run, "ada", cancellationToken: Token);
        await test.AdvanceAsync(TimeSpan.FromMinutes(1), Token);

        var end = (await test.Runs.GetAsync(run, Token))!;
        (refunds.Count, end.StandingActs.Count, end.NotCompensated.Count).ShouldBe((expected, 0, 0));
    }

    private sealed record Order(int Id = 1);

    private sealed class Shop(List<string> refunds) : IAgent<Order, bool>, IUndoingAgent
    {
        public void Undo(UndoList undo) =>
            undo.Add(
                "charge",
                EffectClass.Keyed,
                (charge, _, _) =>
                {
                    refunds.Add(charge.Key);
                    return Task.CompletedTask;
                }
            );

        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("charge", EffectClass.Irreversible, input, (_, _) => Task.FromException(new TimeoutException()));
            return true;
        }
    }
}
