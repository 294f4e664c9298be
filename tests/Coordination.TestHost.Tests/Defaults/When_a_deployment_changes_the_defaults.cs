using System.ComponentModel.DataAnnotations;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Defaults;

/// <summary>The agent is registered by name, so only the defaults make it strict.</summary>
public sealed class When_a_deployment_changes_the_defaults : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("defaults-");
    private readonly TestDatabase database;

    public When_a_deployment_changes_the_defaults() => database = new(Path.Combine(folder.FullName, "runs.db"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData("0.5", TestDefaults.Newest, null, false)]
    [InlineData(TestDefaults.Newest, "0.5", null, true)]
    [InlineData("0.6", TestDefaults.Newest, null, true)]
    [InlineData(TestDefaults.Newest, TestDefaults.Newest, null, true)]
    [InlineData(TestDefaults.Newest, TestDefaults.Newest, false, false)]
    [InlineData("0.5", "0.5", true, true)]
    public async Task A_step_replays_as_strictly_as_when_it_began_unless_an_option_says_otherwise(
        string before,
        string after,
        bool? strictReplay,
        bool isHeld
    )
    {
        var run = await BeginAsync(before, new Order(new Line(Cents: 5)));

        await using var test = await StartAsync(after, new Build("changed"), strictReplay);
        await test.AnswerAsync(run, "close", true, Token);
        await test.AdvanceAsync(TimeSpan.Zero, Token);

        var questions = await test.Runs.GetQuestionsAsync(run, Token);
        questions.Any(open => open.QuestionId.StartsWith("nondeterminism:", StringComparison.Ordinal)).ShouldBe(isHeld);
        (await test.Runs.GetAsync(run, Token))!.Status.ShouldBe(isHeld ? RunInfo.Running : RunInfo.Completed);
    }

    [Fact]
    public async Task An_input_that_the_new_defaults_refuse_fails_only_a_step_that_begins_afterwards()
    {
        var invalid = new Order(new Line(Cents: -5));
        var waiting = await BeginAsync("0.5", invalid);

        await using var test = await StartAsync(TestDefaults.Newest, new Build("first"));
        await test.AnswerAsync(waiting, "close", true, Token);

        (await test.RunToEndAsync(waiting, Token)).Status.ShouldBe(RunInfo.Completed);
        (await test.RunToEndAsync(await SubmitAsync(test, invalid), Token)).Reason.ShouldBe(ReasonCode.ContractInvalid);
    }

    [Fact]
    public async Task A_worker_that_does_not_know_a_step_s_defaults_leaves_it_alone()
    {
        // This definition makes the journal that a later release would write.
        const string Later = "payer.v1~defaults-9.9";
        Guid run;
        await using (
            var later = await StartAsync(
                "0.5",
                services => services.AddSingleton(new Build("first")).AddAgent<Payer>("payer", agent => agent.Definition = Later)
            )
        )
        {
            run = await SubmitAsync(later, new Order(new Line(Cents: 5)));
            await later.AdvanceAsync(TimeSpan.Zero, Token);
        }

        var build = new Build("first");
        await using var test = await StartAsync(TestDefaults.Newest, build);
        await test.AnswerAsync(run, "close", true, Token);

        (await Should.ThrowAsync<InvalidOperationException>(test.RunToEndAsync(run, Token))).Message.ShouldContain(Later);
        build.Executions.ShouldBe(0);
    }

    [Theory]
    [InlineData("0.5", "payer.v1~history")]
    [InlineData("0.6", "payer.v1~defaults-0.6~history")]
    [InlineData("0.7", "payer.v1~defaults-0.7~history")]
    public async Task The_first_record_of_a_step_names_new_defaults_in_a_way_that_earlier_releases_respect(
        string defaults,
        string definition
    )
    {
        await BeginAsync(defaults, new Order(new Line(Cents: 5)));

        await using var connection = new SqliteConnection($"Data Source={database.File};Pooling=false");
        await connection.OpenAsync(Token);
        await using var first = new SqliteCommand("SELECT definition FROM effect_journal WHERE seq = 1", connection);
        (await first.ExecuteScalarAsync(Token)).ShouldBe(definition);
    }

    [Theory]
    [InlineData("0.5", TestDefaults.Newest, StepOutcome.Diverges)]
    [InlineData("0.6", "0.5", StepOutcome.Held)]
    public async Task The_deployment_check_and_an_offline_replay_use_the_defaults_of_the_step(
        string before,
        string after,
        StepOutcome outcome
    )
    {
        var exported = Path.Combine(folder.FullName, "in-flight");
        await using (var test = await StartAsync(before, new Build("first")))
        {
            await SubmitAsync(test, new Order(new Line(Cents: 5)));
            await test.AdvanceAsync(TimeSpan.Zero, Token);
            var exporter = test.Services.GetRequiredService<StepReplays>().Exporter;
            await exporter.ExportUnfinishedAsync(exported, agentType: null, Monitor.Viewer.AtCommandLine("test"), Token);
        }

        var report = await DeploymentCheck.RunAsync(
            exported,
            services => services.AddCoordinationDefaults(after).AddSingleton(new Build("changed")).AddAgent<Payer>("payer"),
            Token
        );

        var step = report.Steps.ShouldHaveSingleItem();
        step.Outcome.ShouldBe(outcome);
        var offline = TestAgentContext.FromExport(
            Directory.GetFiles(exported, $"*{step.RunId}*", SearchOption.AllDirectories).Single(),
            "pay"
        );
        offline.Defaults.ShouldBe(before);
        await Should.ThrowAsync<InputRequiredException>(offline.ReplayAsync(new Payer(new Build("first")), Token));
    }

    private static Task<Guid> SubmitAsync(CoordinationTestHost test, Order order) =>
        test.Runs.SubmitAsync(Plan.Named("order").Step("pay", "payer", order).Build(), cancellationToken: Token);

    /// <summary>Starts a run, and stops the host when the step has paid and waits for an answer.</summary>
    private async Task<Guid> BeginAsync(string defaults, Order order)
    {
        await using var test = await StartAsync(defaults, new Build("first"));
        var run = await SubmitAsync(test, order);
        await test.AdvanceAsync(TimeSpan.Zero, Token);
        (await test.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem().QuestionId.ShouldBe("close");
        return run;
    }

    private Task<CoordinationTestHost> StartAsync(string defaults, Build build, bool? strictReplay = null) =>
        StartAsync(
            defaults,
            services =>
                services
                    .AddSingleton(build)
                    .AddAgent<Payer>("payer", strictReplay is { } isStrict ? agent => agent.StrictReplay = isStrict : null),
            replays: build.Tool == "first"
        );

    private Task<CoordinationTestHost> StartAsync(string defaults, Action<IServiceCollection> agents, bool replays = false) =>
        CoordinationTestHost.StartOnAsync(
            database,
            c => agents(c.Services),
            new() { Defaults = defaults, ReplayEveryStep = replays },
            Token
        );

    public sealed record Order(Line Line);

    public sealed record Line([property: Range(0, 100)] int Cents);

    /// <param name="Tool">The name of the read that precedes the payment.</param>
    private sealed record Build(string Tool)
    {
        public int Executions { get; set; }
    }

    private sealed class Payer(Build build) : IAgent<Order, bool>
    {
        public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            build.Executions++;
            await context.Read(build.Tool, input, _ => Task.FromResult(1));
            await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.CompletedTask);
            return await context.AskPersonAsync<bool>("close", new("Close the order?"), cancellationToken);
        }
    }
}
