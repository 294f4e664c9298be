using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Workers;
using Coordination.Workers.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests.Agents;

public sealed class When_an_output_member_is_renamed
{
    private static readonly AgentContract<Sent, Verdict> Checker = new("echo");
    private static readonly Sent Renamed = new(JsonElement.Parse("""{"isFraud":true}"""));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("""{"isFraud":true}""", true)]
    [InlineData("""{"fraud":false,"risk":{"points":9},"items":[],"byName":{}}""", true)]
    [InlineData("""{"items":[{"score":1},{"points":9}]}""", true)]
    [InlineData("""{"byName":{"secret":{"points":9}}}""", true)]
    [InlineData("""{"risk":{"$type":"card","score":1,"isStolen":true}}""", true)]
    [InlineData("""{"fraud":false,"risk":{},"score":9,"items":[],"byName":{}}""", true)]
    [InlineData("""{"fraud":true,"risk":{"score":1,"new":1},"items":[],"byName":null,"new":1}""", false)]
    [InlineData("""{"risk":{"$type":"card"},"items":[{}]}""", false)]
    [InlineData("""{"risk":{"score":1,"new":1}}""", false)]
    public async Task Strict_checks_refuse_it_in_a_step_but_not_an_output_that_only_adds_or_lacks(string output, bool isRefused)
    {
        var context = new TestAgentContext { StrictChecks = true };
        context.Runs["typed"] =
            context.Runs["named"] =
            context.Runs["plan"] =
                TestAgentContext.Completed("echo", JsonElement.Parse(output));
        Func<Task>[] reads =
        [
            () => context.CallAsync("typed", Checker, Renamed, Token),
            () => context.CallAsync<Verdict>("named", "echo", Renamed, Token),
            async () => (await context.CallAsync("plan", Plan.Named("plan").Step("echo", "echo").Build(), Token)).Output<Verdict>("echo"),
        ];

        foreach (var read in reads)
        {
            var refusal = await Record.ExceptionAsync(read);
            (refusal?.GetType()).ShouldBe(isRefused ? typeof(PermanentFailure) : null);
            refusal?.Message.ShouldNotContain("secret");
        }
    }

    [Fact]
    public async Task Every_reader_gets_a_notice()
    {
        var logs = new ConcurrentQueue<string>();
        await using var host = await Embedded.StartAsync(
            services => services.AddSingleton<ILoggerProvider>(new LogCollector(logs)).AddAgent<Echo>("echo"),
            defaults: "0.5"
        );
        var run = await host.Runs.SubmitAsync(Checker, Renamed);

        var typed = await host.Runs.WaitAsync(run, Embedded.MaxWait);
        var untyped = (await host.Runs.GetAsync(run))!;
        untyped.IsDegraded.ShouldBeFalse();
        untyped.Output<Verdict>("echo");
        var chat = host.Runs.Conversation(Checker, "ada");
        await host.EndAsync(await chat.SendAsync(Renamed, "1"));
        var turn = (await chat.GetTurnsAsync()).Single();

        typed.Run.Missing.ShouldHaveSingleItem().ShouldMatch("^echo: .*'fraud'.*'isFraud'");
        untyped.Missing.ShouldBe(typed.Run.Missing);
        $"echo: {turn.Warning}".ShouldBe(typed.Run.Missing[0]);
        logs.Count(line => line.Contains("'isFraud'")).ShouldBe(3);

        // A run that a step reads stays as it is, because the agent may put it into a prompt.
        var caller = await host.SubmitAsync(async context =>
        {
            await context.CallAsync("check", Checker, Renamed, Token);
            return $"{(await host.Runs.WaitAsync(run, Embedded.MaxWait)).Run.Missing.Count}";
        });
        (await host.OutputAsync(caller)).ShouldBe("0");
        (await host.JournalAsync(caller, "tool")).Count(tool => tool == "warning").ShouldBe(2);
    }

    [Fact]
    public async Task Strict_checks_refuse_it_in_a_client()
    {
        await using var host = await Embedded.StartAsync(services => services.AddStrictChecks().AddAgent<Echo>("echo"));
        var chat = host.Runs.Conversation(Checker, "ada");
        var turn = await chat.SendAsync(Renamed, "1");

        var refusal = await Should.ThrowAsync<InvalidOperationException>(host.Runs.WaitAsync(turn, Embedded.MaxWait));

        refusal.Message.ShouldContain("'isFraud'");
        await Should.ThrowAsync<InvalidOperationException>(chat.GetTurnsAsync());
    }

    [Fact]
    public async Task A_step_into_which_it_is_wired_fails()
    {
        await using var host = await Embedded.StartAsync(services => services.AddAgent<Echo>("echo").AddAgent<Payer>("payer"));
        var payer = new AgentContract<Verdict, Verdict>("payer");
        foreach (var output in new[] { """{"isFraud":true}""", """{"fraud":false,"risk":{"points":9}}""" })
        {
            var plan = Plan.Named("pay");
            var check = plan.AddStep("check", Checker, new Sent(JsonElement.Parse(output)));
            plan.AddStep("pay", payer, () => new Verdict { Fraud = check.Output.Fraud, Risk = check.Output.Risk });

            (await host.EndAsync(await host.Runs.SubmitAsync(plan.Build()))).FailedStep.ShouldBe("pay");
        }
    }

    [Fact]
    public async Task Strict_checks_refuse_it_in_a_compensation()
    {
        await using var services = new ServiceCollection().AddSingleton<Payer>().BuildServiceProvider();
        var context = new TestAgentContext { StrictChecks = true };

        await Should.ThrowAsync<PermanentFailure>(() =>
            AgentAdapter.For(typeof(Payer)).CompensateAsync(services, JsonElement.Parse("{}"), Renamed.Output, context, Token)
        );
    }

    public sealed record Sent(JsonElement Output);

    public sealed record Verdict
    {
        public bool Fraud { get; init; }
        public Risk? Risk { get; init; }
        public List<Risk> Items { get; init; } = [];
        public Dictionary<string, Risk>? ByName { get; init; }
        public bool IsClean => !Fraud;

        [JsonIgnore]
        public string? Local { get; init; }
    }

    [JsonDerivedType(typeof(CardRisk), "card")]
    public record Risk(int Score = 0);

    public sealed record CardRisk(int Score = 0, bool Stolen = false) : Risk(Score);

    private sealed class Echo : IAgent<Sent, JsonElement>
    {
        public Task<JsonElement> ExecuteAsync(Sent input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input.Output);
    }

    private sealed class Payer : ICompensatingAgent<Verdict, Verdict>
    {
        public Task<Verdict> ExecuteAsync(Verdict input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);

        public Task CompensateAsync(Verdict input, Verdict output, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
