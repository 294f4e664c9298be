using Coordination.Client;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

public sealed class When_a_deployment_changes_an_undo
{
    private static readonly AgentContract<Order, bool> Contract = new("shop");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_removed_undo_stays_owed_until_it_is_restored()
    {
        var build = new Build { Undos = ["pay", "book"] };
        await using var test = await StartAsync(build);
        var run = (await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;
        await test.AdvanceAsync(TimeSpan.Zero, Token);

        build.Undos = ["pay"];
        await test.AnswerAsync(run, "go", false, Token);
        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldBe(["shop: book@1 (done)"]);
        (await UndoAsync()).ShouldBe(["shop"]);
        build.Undone.ShouldBe(["pay"]);

        build.Undos = ["pay", "book"];
        (await UndoAsync()).ShouldBeEmpty();
        build.Undone.ShouldBe(["pay", "book"]);

        async Task<IReadOnlyList<string>> UndoAsync()
        {
            await test.Runs.UndoAsync(run, "ada", cancellationToken: Token);
            await test.AdvanceAsync(TimeSpan.FromMinutes(1), Token);
            return (await test.Runs.GetAsync(run, Token))!.NotCompensated;
        }
    }

    [Fact]
    public async Task A_misspelt_undo_leaves_a_warning_and_a_standing_effect()
    {
        await using var test = await StartAsync(new Build { Undos = ["pya", "book"] });
        var run = (await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;

        await test.AnswerAsync(run, "go", false, Token);

        (await test.RunToEndAsync(run, Token)).StandingActs.ShouldBe(["shop: pay@1 (done)"]);
        var journal = await test.Services.GetRequiredService<JournalReader>().OfRunAsync(run, -1, 100, Token);
        journal.ShouldContain(record => record.Tool == JournalKind.WarningTool && record.Detail!.Contains("'pay' has no undo"));
    }

    private static Task<CoordinationTestHost> StartAsync(Build build) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(build).AddAgent<Shop>(Contract),
            new() { Defaults = "0.6" },
            Token
        );

    private sealed record Order(int Id = 1);

    private sealed class Build
    {
        public required string[] Undos { get; set; }

        public List<string> Undone { get; } = [];
    }

    private sealed class Shop(Build build) : IAgent<Order, bool>, IUndoingAgent
    {
        public void Undo(UndoList undo) => Array.ForEach(build.Undos, name => undo.Add(name, EffectClass.Keyed, ReverseAsync));

        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            await context.Effect("book", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            return await context.AskPersonAsync<bool>("go", new("Go on?"), cancellationToken)
                ? true
                : throw new PermanentFailure("Declined.");
        }

        private Task ReverseAsync(PerformedEffect effect, string key, CancellationToken cancellationToken)
        {
            build.Undone.Add(effect.Tool);
            return Task.CompletedTask;
        }
    }
}
