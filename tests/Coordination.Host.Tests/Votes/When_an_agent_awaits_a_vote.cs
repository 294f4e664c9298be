using System.Collections.Concurrent;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Votes;

public sealed class When_an_agent_awaits_a_vote(When_an_agent_awaits_a_vote.Insurer site)
    : IClassFixture<When_an_agent_awaits_a_vote.Insurer>
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public enum Verdict
    {
        Pay,
        Deny,
        Investigate,
    }

    private enum Lonely
    {
        Only,
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_reads_the_choices_of_parallel_votes_pays_for_them_and_replays_them_offline()
    {
        var run = await site.SubmitAsync(BothAsync);

        var end = await site.Runs.WaitAsync(run, MaxWait, Cancel);

        Text(end).ShouldBe("Pay DECIDED, Deny DECIDED");
        end.Cost.Total.Calls.ShouldBeGreaterThanOrEqualTo(4);
        site.Asked.First(question => question.Question == "First?")
            .Options.Select(option => (option.Name, option.Arguments is null))
            .ShouldBe([("Pay", true), ("Deny", true), ("Investigate", true)]);
        var file = Path.Combine(site.Folder, "export.json");
        var export = await Typed.RunAsync("runs", "export", $"{run}", "--to", file, "--database", site.Database);
        export.ExitCode.ShouldBe(ExitCode.Ok, export.All);
        (await TestAgentContext.FromExport(file, "claim").ReplayAsync(new Scripted(site), Cancel)).Text.ShouldBe(Text(end));

        static async Task<string> BothAsync(AgentContext context)
        {
            var votes = await Task.WhenAll(
                context.VoteAsync<Verdict>("first", "claims", "First?", "Pay", Cancel),
                context.VoteAsync<Verdict>("second", "claims", "Second?", "Deny", Cancel)
            );
            return string.Join(", ", votes.Select(vote => $"{vote.Choice} {vote.Outcome}"));
        }
    }

    [Theory, InlineData("Investigate"), InlineData(null)]
    public async Task People_settle_a_split_with_a_choice_or_without_one(string? answer)
    {
        var (run, ballot) = await EscalatedAsync();

        await site.Ballots.AnswerAsync(ballot.BallotId, answer, "ada", cancellationToken: Cancel);

        Text(await site.Runs.WaitAsync(run, MaxWait, Cancel)).ShouldBe($"{answer} SPLIT {ballot.BallotId}");
    }

    [Fact]
    public async Task The_commands_lead_from_its_run_to_the_ballot()
    {
        var (run, ballot) = await EscalatedAsync();

        var shown = await Typed.RunAsync("runs", "show", $"{run}", "--database", site.Database);
        var listed = await Typed.RunAsync("ballots", "list", "--run", $"{run}", "--database", site.Database);

        shown.All.ShouldMatch($"to decide .*{ballot.BallotId}");
        listed.All.ShouldMatch($"ballots list --run.{ballot.RunId}");
        await site.Runs.CancelAsync(run, "ada", cancellationToken: Cancel);
    }

    [Fact]
    public async Task The_vote_has_the_deadline_of_its_run_and_is_cancelled_with_it()
    {
        var (run, ballot) = await EscalatedAsync();
        var deadline = (await site.Runs.GetAsync(run, Cancel))!.DeadlineAt!.Value;
        (await site.Runs.GetAsync(ballot.RunId!.Value, Cancel))!.DeadlineAt!.Value.ShouldBe(deadline, TimeSpan.FromMinutes(1));

        await site.Runs.CancelAsync(run, "ada", cancellationToken: Cancel);

        (await site.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("cancelled");
        (await site.Ballots.WaitAsync(ballot.BallotId, MaxWait, Cancel)).Option.ShouldBeNull();
    }

    [Theory]
    [InlineData("clams", "no policy 'clams'.*known policies: claims, empty")]
    [InlineData("empty", "voters: are named neither here nor by the policy")]
    public async Task A_refused_ballot_is_an_exception_with_the_cause(string policy, string cause)
    {
        var run = await site.SubmitAsync(async context => $"{await context.VoteAsync<Verdict>("vote", policy, "Pay?", null, Cancel)}");

        (await site.Runs.WaitAsync(run, MaxWait, Cancel)).Detail.ShouldNotBeNull().ShouldMatch(cause);
    }

    [Fact]
    public void A_vote_outside_the_limits_is_refused_at_once()
    {
        var context = new TestAgentContext();

        Refusal(() => context.VoteAsync<Lonely>("vote", "claims", "Pay?", null, Cancel)).ShouldContain("is 1 and must be 2 to 21");
        Refusal(() => context.VoteAsync<Verdict>("vote", "Claims", "Pay?", null, Cancel)).ShouldContain("policy 'Claims'");
        Refusal(() => context.VoteAsync<Verdict>("vote", "claims", " ", null, Cancel)).ShouldContain("question");
        Refusal(() => context.VoteAsync<Verdict>("vote", "claims", "Pay?", new string('x', 200_000), Cancel)).ShouldContain("176 KB");

        static string Refusal(Func<object> vote) => Should.Throw<ArgumentException>(() => vote()).Message;
    }

    [Fact]
    public async Task The_reserved_contract_is_refused_outside_a_vote()
    {
        var vote = VotePlan.Of("claim", "claims", "Pay?", "Pay", ["Pay", "Deny"]);
        var step = vote.Steps[0];
        PlanStep[][] misuses =
        [
            [step with { Compensation = new CompensationPlan { AgentType = "claim" } }],
            [step with { Pivot = true }],
            [step with { Decision = null }],
            [step, new PlanStep { Id = "next", AgentType = "claim" }],
        ];

        foreach (var steps in misuses)
        {
            var refusal = await Should.ThrowAsync<ArgumentException>(() =>
                site.Runs.SubmitAsync(vote with { Steps = steps }, null, Cancel)
            );
            refusal.Message.ShouldContain("is reserved");
        }

        var withoutCaller = await site.Runs.WaitAsync(await site.Runs.SubmitAsync(vote, null, Cancel), MaxWait, Cancel);
        (withoutCaller.Status, withoutCaller.Reason).ShouldBe(("rejected", ReasonCode.AdmissionDenied));
    }

    [Fact]
    public async Task A_unit_test_supplies_the_choice()
    {
        var context = new TestAgentContext();
        context.Runs["review"] = TestAgentContext.Voted(Verdict.Pay);
        var undecided = new TestAgentContext { Runs = { ["review"] = TestAgentContext.Voted(null) } };

        (await DecideAsync(context, new Job("a claim"), Cancel)).ShouldBe("paid");
        (await DecideAsync(undecided, new Job("a claim"), Cancel)).ShouldBe("denied");
    }

    // The example of docs/guides/consensus.md.
    private static async Task<string> DecideAsync(AgentContext context, Job claim, CancellationToken cancellationToken)
    {
        var vote = await context.VoteAsync<Verdict>("review", policy: "claims", "Pay this claim?", claim, cancellationToken);
        if (vote.Choice is not Verdict.Pay)
            return "denied";
        return "paid";
    }

    private static string Text(RunInfo end)
    {
        end.Status.ShouldBe("completed", end.Detail);
        return end.Outputs["claim"].GetProperty("text").GetString()!;
    }

    private async Task<(Guid Run, BallotInfo Ballot)> EscalatedAsync()
    {
        var question = $"{Guid.NewGuid()}?";
        var run = await site.SubmitAsync(async context =>
        {
            var vote = await context.VoteAsync<Verdict>("vote", "claims", question, subject: null, Cancel);
            return $"{vote.Choice} {vote.Outcome} {vote.BallotId}";
        });
        BallotInfo? ballot = null;
        await Eventually.Until(
            async () =>
                (
                    ballot = (await site.Ballots.ListAsync("people", cancellationToken: Cancel)).FirstOrDefault(one =>
                        one.Question == question
                    )
                )
                    is not null,
            MaxWait,
            "the ballot to reach people",
            Cancel
        );
        return (run, ballot!);
    }

    public sealed record Job(string Text);

    /// <summary>An embedded host whose agent type <c>claim</c> has a contract and a definition, and runs the code that a test gives it.</summary>
    public sealed class Insurer : IAsyncLifetime
    {
        private IHost host = null!;

        public string Folder { get; } = Directory.CreateTempSubdirectory("coordination-votes-").FullName;
        public string Database => Path.Combine(Folder, "votes.db");
        public ConcurrentDictionary<string, Func<AgentContext, Task<string>>> Scripts { get; } = new(StringComparer.Ordinal);
        public ConcurrentQueue<VoteQuestion> Asked { get; } = new();
        public RunClient Runs => host.Services.GetRequiredService<RunClient>();
        public BallotClient Ballots => host.Services.GetRequiredService<BallotClient>();

        public Task<Guid> SubmitAsync(Func<AgentContext, Task<string>> script)
        {
            var job = new Job($"{Guid.NewGuid()}");
            Scripts[job.Text] = script;
            return Runs.SubmitAsync(Plan.Named("claim").Within(TimeSpan.FromDays(20)).Step("claim", "claim", job), null, Cancel);
        }

        public async ValueTask InitializeAsync()
        {
            string[] voters = ["pay", "deny", "investigate"];
            var builder = Generic.CreateEmptyApplicationBuilder(null);
            builder.Services.AddCoordination(parts =>
                parts
                    .UseInMemory()
                    .UseSqlite(Database)
                    .AddRuns()
                    .AddConsensus(consensus =>
                    {
                        foreach (var voter in voters)
                            consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
                        consensus.Policies.Add(new BallotPolicy { Name = "claims", Voters = [.. voters] });
                        consensus.Policies.Add(new BallotPolicy { Name = "empty" });
                    })
            );
            builder
                .Services.AddSingleton(this)
                .AddRunClient()
                .AddAgent<Scripted>(
                    "claim",
                    agent => (agent.Contract, agent.Definition, agent.WaitInPlace) = ("claim.v1", "one", TimeSpan.Zero)
                );
            foreach (var voter in voters)
                builder.Services.AddVoter<Voter>(voter);
            builder.Services.ConfigureWorkers(workers => workers.PollInterval = TimeSpan.FromMilliseconds(50));
            host = builder.Build();
            await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Cancel);
            await host.StartAsync(Cancel);
        }

        public async ValueTask DisposeAsync()
        {
            await host.StopAsync();
            await ((IAsyncDisposable)host).DisposeAsync();
            Directory.Delete(Folder, recursive: true);
        }
    }

    private sealed class Scripted(Insurer site) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            new(await site.Scripts[input.Text](context));
    }

    /// <summary>Asks a model, and votes as the subject says. Without a subject, it votes for the option of its own name.</summary>
    private sealed class Voter(Insurer site) : IVoter
    {
        public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            site.Asked.Enqueue(question);
            using var model = new Budgets.Spenders.Model();
            await context.Ask(model, [new(ChatRole.User, question.Question)]);
            var wish = question.Subject is null ? context.AgentType : question.ReadSubject<string>();
            return VoteAnswer.For(Enum.Parse<Verdict>(wish, ignoreCase: true).ToString());
        }
    }
}
