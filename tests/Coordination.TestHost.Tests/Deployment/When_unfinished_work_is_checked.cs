using System.Collections.Concurrent;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class When_unfinished_work_is_checked : IDisposable
{
    private static readonly string[] Voters = ["ann", "bob", "cy"];
    private static readonly RefundInput Input = new(1);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("deployment-");
    private readonly ConcurrentQueue<string> acts = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_step_that_waits_inside_a_tool_is_judged_by_its_call_whose_function_does_not_run()
    {
        await using var test = await StartAsync(Build<Desk>(new()));
        await test.Runs.SubmitAsync(Plan.Named("desk").Step("step", "agent", Input).Build(), cancellationToken: Token);
        await ExportAsync(test);
        acts.ShouldBe(["model", "lookup"]);

        var unchanged = await CheckAsync(Build<Desk>(new()));

        unchanged.ThrowIfUnsafe();
        unchanged.Steps.ShouldHaveSingleItem().Detail.ShouldContain("inside a call of refund@1");
        Code[] changes = [new(Text: "edited"), new(Text: "edited", KeepsAnswers: true), new(Tool: "pay", KeepsAnswers: true)];
        var changed = await Task.WhenAll(changes.Select(code => CheckAsync(Build<Desk>(code))));
        changed.Select(report => report.Summary).ShouldBe(["1 step is held", "1 step resumes unchanged", "1 step is held"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_compensation_is_replayed(bool isRetriedAfterTheEnd)
    {
        var code = new Code { IsBankDown = isRetriedAfterTheEnd };
        await using var test = await StartAsync(Build<Booker>(code));
        var plan = Plan.Named("trip")
            .Step("book", "agent", Input, compensateWith: "agent")
            .Step("fail", "agent", new RefundInput(0), ["book"]);
        var run = await test.Runs.SubmitAsync(plan.Build(), cancellationToken: Token);
        await test.AdvanceAsync(TimeSpan.FromMinutes(isRetriedAfterTheEnd ? 30 : 0));
        await ExportAsync(test);
        (await test.Runs.GetAsync(run, Token))!.IsTerminal.ShouldBe(isRetriedAfterTheEnd);

        var unchanged = (await CheckAsync(Build<Booker>(code))).Steps.ShouldHaveSingleItem();

        (unchanged.IsCompensation, unchanged.Outcome).ShouldBe((true, StepOutcome.Resumes), unchanged.Detail);
        if (!isRetriedAfterTheEnd)
            (await CheckAsync(Build<Booker>(code with { Text = "other" }))).Summary.ShouldBe(
                "1 step would call release with other arguments (and is held)"
            );
        (await CheckAsync(Build<Desk>(code))).ToString().ShouldContain("Desk does not implement ICompensatingAgent");
    }

    [Fact]
    public async Task An_open_ballot_needs_its_voters_also_without_a_run()
    {
        await using var test = await StartAsync(Build<Desk>(new()));
        var request = new BallotRequest
        {
            Policy = "board",
            Question = "Refund?",
            Options = [new() { Name = "yes" }, new() { Name = "no" }],
        };
        var ballot = await test.Services.GetRequiredService<BallotClient>().OpenAsync(request, Token);
        await ExportAsync(test, agentType: "bob");

        (await CheckAsync(AddVoters)).Summary.ShouldBe("3 steps can start");
        var lacking = await CheckAsync(services => services.AddVoter<Voter>("ann").AddAgent<Desk>("bob"));

        lacking.Steps.ShouldAllBe(step => step.BallotId == ballot);
        var message = Should.Throw<InvalidOperationException>(() => lacking.ThrowIfUnsafe()).Message;
        message.ShouldContain($"Ballot {ballot}, voter 'bob': Fails: Desk does not implement IVoter.");
        message.ShouldContain("This build has no voter 'cy'.");
    }

    [Fact]
    public async Task A_step_whose_agents_disagree_needs_only_the_voters()
    {
        await using var test = await StartAsync(Build<Guesser>(new()));
        var plan = Plan.Named("guess").Step("step", "agent", Input, agents: 2, agreement: new() { Policy = "board" });
        await test.Runs.SubmitAsync(plan.Build(), cancellationToken: Token);
        await ExportAsync(test, agentType: "agent");

        (await CheckAsync(Build<Guesser>(new()) + AddVoters)).Summary.ShouldBe("1 step resumes unchanged, 3 can start");
        (await CheckAsync(Build<Guesser>(new()))).Summary.ShouldBe("1 step resumes unchanged, 3 have no agent in this build");
    }

    private static void AddVoters(IServiceCollection services) => Array.ForEach(Voters, voter => services.AddVoter<Voter>(voter));

    /// <summary>The engine has no voters, so its ballots stay open.</summary>
    private static Task<CoordinationTestHost> StartAsync(Action<IServiceCollection> build) =>
        CoordinationTestHost.StartAsync(coordination =>
        {
            build(coordination.Services);
            coordination.AddConsensus(consensus =>
            {
                Array.ForEach(Voters, voter => consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter }));
                consensus.Policies.Add(new BallotPolicy { Name = "board", Voters = [.. Voters] });
            });
        });

    private Action<IServiceCollection> Build<TAgent>(Code code)
        where TAgent : class =>
        services =>
            services
                .AddSingleton(code)
                .AddSingleton(acts)
                .AddSingleton<IChatClient, Clerk>()
                .AddAgent<TAgent>("agent", agent => (agent.StrictReplay, agent.KeepModelAnswers) = (true, code.KeepsAnswers));

    private async Task ExportAsync(CoordinationTestHost test, string? agentType = null)
    {
        await test.AdvanceAsync(TimeSpan.Zero);
        var exporter = test.Services.GetRequiredService<StepReplays>().Exporter;
        await exporter.ExportUnfinishedAsync(folder.FullName, agentType, Monitor.Viewer.AtCommandLine("test"), Token);
    }

    private async Task<DeploymentReport> CheckAsync(Action<IServiceCollection> build)
    {
        acts.Clear();
        var report = await DeploymentCheck.RunAsync(folder.FullName, build, Token);
        acts.ShouldBeEmpty();
        return report;
    }

    private sealed record Code(string Text = "first", string Tool = "refund", bool KeepsAnswers = false, bool IsBankDown = false);

    private sealed class Desk(IChatClient model, Code code, ConcurrentQueue<string> acts) : IAgent<RefundInput, string>
    {
        public async Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken)
        {
            var refund = AIFunctionFactory.Create(
                () =>
                {
                    acts.Enqueue("lookup");
                    return context.AskPersonAsync<bool>("refund", new("Refund 2500?"), cancellationToken);
                },
                "refund"
            );
            var options = new ChatOptions { Tools = [context.Tool(refund, new EffectTool(code.Tool, EffectClass.Idempotent))] };
            return (await context.ToolLoop(model).GetResponseAsync(code.Text, options, cancellationToken)).Text;
        }
    }

    private sealed class Booker(Code code, ConcurrentQueue<string> acts) : ICompensatingAgent<RefundInput, string>
    {
        public Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken) =>
            input.Number == 0 ? throw new PermanentFailure("No room.") : Task.FromResult("seat");

        public async Task CompensateAsync(RefundInput input, string output, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("release", EffectClass.Keyed, new { output, code.Text }, (_, _) => ActAsync("release"));
            await (
                code.IsBankDown
                    ? context.Effect("repay", EffectClass.Keyed, input, (_, _) => ActAsync("repay"))
                    : context.SleepAsync(TimeSpan.FromMinutes(1), cancellationToken)
            );
        }

        private Task ActAsync(string act)
        {
            acts.Enqueue(act);
            return act == "repay" ? throw new TransientFailure("Closed.") { RetryAfter = TimeSpan.FromMinutes(10) } : Task.CompletedTask;
        }
    }

    private sealed class Guesser : IAgent<RefundInput, string>
    {
        public Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(context.StepId);
    }

    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.Abstain());
    }

    private sealed class Clerk(ConcurrentQueue<string> acts) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            acts.Enqueue("model");
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [new FunctionCallContent("call-1", "refund")])));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
