using Coordination.Contracts;
using Coordination.Hosting;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class A_ballot(A_ballot.Insurer insurer) : IClassFixture<A_ballot.Insurer>
{
    private static readonly AgentContract<Claim, string> Assessor = new("assessor");

    public enum Verdict
    {
        Pay,
        Deny,
        Review,
    }

    [Fact]
    public async Task That_the_entry_admits_ends_the_wait_and_takes_one_answer()
    {
        var caller = insurer.As("ana");
        var run = (await caller.PostAsync("agents/open/runs?wait=15", new { input = new { cents = 900 } })).ShouldHave(202);
        var (path, ballotId) = ($"runs/{run["id"]}", run["ballots/0/ballotId"]);

        (run["ballots/0/text"], run["ballots/0/subject/cents"], run["ballots/0/options/1"]).ShouldBe(("Pay it?", "900", "Deny"));
        (run["ballots/0/outcome"], run["needsPerson"]).ShouldBe(("SPLIT", "True"));
        (await AnswerAsync(insurer.As("ben"), "Pay")).ShouldBeRefused(404, "NOT_FOUND");
        (await AnswerAsync(caller, "pay")).ShouldBeRefused(422, "INVALID_ANSWER");
        (await AnswerAsync(caller, "Pay")).ShouldHave(204);
        (await AnswerAsync(caller, "Pay")).ShouldHave(204);
        (await AnswerAsync(caller, "Deny")).ShouldBeRefused(409, "QUESTION_CLOSED");
        (await caller.GetAsync($"{path}?wait=15"))["output"].ShouldBe("Pay");

        Task<ApiReply> AnswerAsync(ApiClient person, string option) => person.PostAsync($"{path}/ballot-answers", new { ballotId, option });
    }

    [Fact]
    public async Task Is_hidden_and_takes_no_answer_if_the_entry_does_not_admit_it_or_it_belongs_to_another_run()
    {
        var (caller, inbox) = (insurer.As("cem", "approver"), insurer.App.Services.GetRequiredService<PeopleInbox>());
        var closed = (await caller.PostAsync("agents/closed/runs", new { input = new { cents = 1 } }))["id"]!;
        var open = (await caller.PostAsync("agents/open/runs", new { input = new { cents = 2 } }))["id"]!;
        var answer = new
        {
            ballotId = (await inbox.WaitAsync(Guid.Parse(closed), ApiApplication.Deadline))!.Ballot!.BallotId,
            option = "Pay",
        };

        (await caller.GetAsync($"runs/{closed}"))["ballots"].ShouldBeNull();
        (await caller.PostAsync($"runs/{closed}/ballot-answers", answer)).ShouldBeRefused(403, "FORBIDDEN");
        (await caller.PostAsync($"runs/{open}/ballot-answers", answer)).ShouldBeRefused(403, "FORBIDDEN");
    }

    public sealed record Claim(int Cents);

    /// <summary>Reads its voters and policies from the host's file.</summary>
    public sealed class Insurer : ApiApplication
    {
        protected override void ChooseStore(CoordinationOptions coordination)
        {
            base.ChooseStore(coordination);
            File.WriteAllText(
                $"{Database}.json",
                """
                { "voters": [{ "name": "pay" }, { "name": "deny" }, { "name": "review" }],
                  "policies": [{ "name": "claims", "voters": ["pay", "deny", "review"] }] }
                """
            );
            coordination.Consensus.AddFile($"{Database}.json");
        }

        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.Services.AddAgent<Voting>(Assessor).AddVoter<Stubborn>("pay").AddVoter<Stubborn>("deny").AddVoter<Stubborn>("review");
            builder.AddCoordinationApi(api =>
            {
                api.TenantsOf = TenantsOf;
                api.Serve(Assessor, agent => agent.Name = "closed");
                api.Serve(
                    Assessor,
                    agent =>
                    {
                        agent.Name = "open";
                        agent.CallerBallots.Add("claims");
                    }
                );
            });
        }
    }

    private sealed class Voting : IAgent<Claim, string>
    {
        public async Task<string> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken) =>
            $"{(await context.VoteAsync<Verdict>("vote", "claims", "Pay it?", input, cancellationToken)).Choice}";
    }

    private sealed class Stubborn : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For($"{Enum.Parse<Verdict>(context.AgentType, ignoreCase: true)}"));
    }
}
