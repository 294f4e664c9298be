using Coordination.Client;
using Coordination.Contracts;
using Coordination.TestHost.Tests.Deployment;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

public sealed class When_a_deployment_changes_an_undo : IDisposable
{
    private static readonly AgentContract<Order, bool> Contract = new("shop");
    private static readonly AgentContract<Order, bool> Caller = new("caller");
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("undo-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Export => Path.Combine(folder.FullName, "export");

    public void Dispose() => folder.Delete(recursive: true);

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
    public async Task A_new_definition_leaves_a_step_to_the_old_one_if_it_lacks_an_undo()
    {
        var (old, next) = (new Build { Undos = ["pay", "book"] }, new Build { Undos = ["pay"], Definition = "shop-2" });
        var run = await SubmitAndStopAsync(old);

        await using (var engine = await Engine.StartAsync(folder.FullName, next.AddTo))
        {
            await engine.Runs.CancelAsync(run, "ada", cancellationToken: Token);
            await Engine.UntilAsync(() => engine.AwaitsDefinitionAsync(run), "the undo waits for the old definition");
        }
        await using var rolledBack = await Engine.StartAsync(folder.FullName, old.AddTo);
        await Engine.UntilAsync(
            async () => await rolledBack.Runs.GetAsync(run, Token) is { IsTerminal: true, StandingActs: [] },
            "all is undone"
        );

        next.Undone.ShouldBeEmpty();
        old.Undone.ShouldBe(["book", "pay"]);
    }

    [Fact]
    public async Task A_new_definition_that_has_every_undo_needs_no_old_worker()
    {
        var next = new Build { Undos = ["pay", "book"], Definition = "shop-2" };
        var run = await SubmitAndStopAsync(new Build { Undos = ["pay", "book", "unused"] });

        await using var engine = await Engine.StartAsync(folder.FullName, next.AddTo);
        await engine.Runs.CancelAsync(run, "ada", cancellationToken: Token);
        await Engine.UntilAsync(
            async () => await engine.Runs.GetAsync(run, Token) is { IsTerminal: true, StandingActs: [] },
            "all is undone"
        );

        next.Undone.ShouldBe(["book", "pay"]);
    }

    [Fact]
    public async Task A_new_definition_finishes_an_undo_that_has_failed_under_the_old_one()
    {
        var (old, next) = (
            new Build { Undos = ["pay", "book"], Broken = "pay" },
            new Build { Undos = ["pay", "book"], Definition = "shop-2" }
        );
        var run = await SubmitAndStopAsync(old);
        await using (var engine = await Engine.StartAsync(folder.FullName, old.AddTo))
        {
            await engine.Runs.CancelAsync(run, "ada", cancellationToken: Token);
            await Engine.UntilAsync(async () => await engine.Runs.GetAsync(run, Token) is { IsTerminal: true }, "the undo has failed");
        }

        await using var fixedEngine = await Engine.StartAsync(folder.FullName, next.AddTo);
        await fixedEngine.Runs.UndoAsync(run, "ada", cancellationToken: Token);
        await Engine.UntilAsync(
            async () => await fixedEngine.Runs.GetAsync(run, Token) is { StandingActs: [] } || await fixedEngine.AwaitsDefinitionAsync(run),
            "the undo ends or waits"
        );

        old.Undone.ShouldBe(["book"]);
        next.Undone.ShouldBe(["pay"]);
    }

    [Theory]
    [InlineData("pay book", "shop-1", StepOutcome.CanStart)]
    [InlineData("pay", "shop-1", StepOutcome.Fails)]
    [InlineData("pay", "shop-2", StepOutcome.NeedsOldWorker)]
    public async Task The_deployment_check_finds_a_removed_undo_that_a_step_owes(string undos, string definition, StepOutcome expected)
    {
        await SubmitAndStopAsync(new Build { Undos = ["pay", "book", "unused"] });

        var report = await DeploymentCheck.RunAsync(Export, new Build { Undos = undos.Split(' '), Definition = definition }.AddTo, Token);

        report.Steps.Single(step => step.IsCompensation).Outcome.ShouldBe(expected, $"{report}");
        report.ToString().Contains("lacks the undo of 'book'").ShouldBe(expected != StepOutcome.CanStart);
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

    [Theory]
    [InlineData("", false)]
    [InlineData("pya book", false)]
    [InlineData("pay", false)]
    [InlineData("", true)]
    [InlineData("pay", true)]
    public async Task An_operator_has_an_undo_run_that_a_later_build_has_added(string earlier, bool isChild)
    {
        var old = new Build { Undos = earlier.Split(' ', StringSplitOptions.RemoveEmptyEntries) };
        var next = new Build { Undos = ["pay", "book"] };
        Guid run;
        await using (var engine = await Engine.StartAsync(folder.FullName, old.AddTo))
        {
            run = (await engine.Runs.SubmitAsync(isChild ? Caller : Contract, new(), cancellationToken: Token)).RunId;
            await Engine.UntilAsync(async () => await engine.Runs.GetTreeQuestionsAsync(run, Token) is [_], "the step asks");
            await engine.Runs.CancelAsync(run, "ada", cancellationToken: Token);
            (await engine.Runs.WaitAsync(run, MaxWait, Token)).StandingActs.ShouldNotBeEmpty();
            (await engine.PreviewUndoAsync(run)).ShouldNotBeNull().ShouldContain("nothing is left to compensate");
        }

        await using var deployed = await Engine.StartAsync(folder.FullName, next.AddTo);
        await Engine.UntilAsync(async () => await deployed.PreviewUndoAsync(run) is null, "the build is announced");
        await deployed.Runs.UndoAsync(run, "ada", cancellationToken: Token);

        await UndoneAsync(deployed, run);
        old.Undone.Concat(next.Undone).ShouldBe(["pay", "book"], ignoreOrder: true);
    }

    [Fact]
    public async Task An_added_undo_also_reaches_a_step_that_was_compensated()
    {
        var (old, next) = (new Build { Undos = ["pay"] }, new Build { Undos = ["pay", "book"] });
        Guid run;
        await using (var engine = await Engine.StartAsync(folder.FullName, old.AddTo))
        {
            run = (await engine.Runs.SubmitAsync(Caller, new(), cancellationToken: Token)).RunId;
            await Engine.UntilAsync(async () => await engine.Runs.GetTreeQuestionsAsync(run, Token) is [_], "the step asks");
            var question = (await engine.Runs.GetTreeQuestionsAsync(run, Token))[0];
            await engine.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, true, "ada", Token);
            (await engine.Runs.WaitAsync(run, MaxWait, Token)).StandingActs.ShouldHaveSingleItem().ShouldStartWith("shop: book@1");
        }

        await using var deployed = await Engine.StartAsync(folder.FullName, next.AddTo);
        await deployed.Runs.UndoAsync(run, "ada", cancellationToken: Token);

        await UndoneAsync(deployed, run);
        next.Undone.ShouldBe(["book"]);
    }

    private static Task UndoneAsync(Engine engine, Guid run) =>
        Engine.UntilAsync(async () => await engine.Runs.GetAsync(run, Token) is { StandingActs: [], NotCompensated: [] }, "all is undone");

    private static Task<CoordinationTestHost> StartAsync(Build build) =>
        CoordinationTestHost.StartAsync(
            coordination => build.AddTo(coordination.Services),
            new() { Defaults = TestDefaults.Newest },
            Token
        );

    /// <summary>Leaves a run that has made its effects and waits for a person, in the folder's database and in an export.</summary>
    private async Task<Guid> SubmitAndStopAsync(Build build)
    {
        await using var engine = await Engine.StartAsync(folder.FullName, build.AddTo);
        var run = (await engine.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;
        await Engine.UntilAsync(async () => await engine.QuestionAsync(run) is "go", "the step asks");
        await engine.ExportAsync(Export);
        return run;
    }

    private sealed record Order(int Id = 1);

    private sealed class Build
    {
        public required string[] Undos { get; set; }

        public string Definition { get; init; } = "shop-1";

        public string? Broken { get; init; }

        public List<string> Undone { get; } = [];

        public void AddTo(IServiceCollection services)
        {
            services.AddSingleton(this).AddAgent<FailingCaller>(Caller);
            if (Undos is [])
                services.AddAgent<BareShop>(Contract, agent => agent.Definition = Definition);
            else
                services.AddAgent<Shop>(Contract, agent => agent.Definition = Definition);
        }
    }

    private sealed class FailingCaller(Build build) : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.CallAsync("shop", Contract, input, build.Undos is [] ? null : plan => plan.Compensate(), cancellationToken);
            throw new PermanentFailure("Declined.");
        }
    }

    private class BareShop : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            await context.Effect("book", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            return await context.AskPersonAsync<bool>("go", new("Go on?"), cancellationToken)
                ? true
                : throw new PermanentFailure("Declined.");
        }
    }

    private sealed class Shop(Build build) : BareShop, IUndoingAgent
    {
        public void Undo(UndoList undo) => Array.ForEach(build.Undos, name => undo.Add(name, EffectClass.Keyed, ReverseAsync));

        private Task ReverseAsync(PerformedEffect effect, string key, CancellationToken cancellationToken)
        {
            build.Undone.Add(effect.Tool == build.Broken ? throw new PermanentFailure("A bug.") : effect.Tool);
            return Task.CompletedTask;
        }
    }
}
