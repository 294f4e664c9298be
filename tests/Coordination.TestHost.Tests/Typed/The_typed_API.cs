using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Typed;

public sealed class The_typed_API
{
    private static readonly AgentContract<Job, Note> Reader = Scripted.Contract;
    private static readonly AgentContract<Job, Note> Checker = new("checker");

    public sealed record Limit([property: System.ComponentModel.DataAnnotations.Range(1, 100)] int Cents);

    [Fact]
    public async Task Sets_the_plan_of_a_call_without_disturbing_a_step_that_waits_for_one()
    {
        Action<PlanBuilder>? settings = null;
        async Task<string> WorkAsync(string job, AgentContext context, CancellationToken token) =>
            job switch
            {
                "child" => $"{await context.AskPersonAsync<bool>("go", new("Go?"), token)} {context.FencingToken is not null}",
                _ when settings is null => (await context.CallAsync("child", Reader, new Job("child"), default)).Text,
                _ => (await context.CallAsync("child", Reader, new Job("child"), settings, token)).Text,
            };
        await using var test = await Scripted.StartAsync(WorkAsync);
        var waiting = await test.SubmitAsync("parent");
        await test.AdvanceAsync(TimeSpan.Zero);

        settings = plan => plan.Locks("job/{/name}").Budget(usd: 1);
        var later = await test.SubmitAsync("parent");
        await test.AnswerAsync(waiting, "go", true);
        await test.AnswerAsync(later, "go", true);

        (await test.RunToEndAsync(waiting)).Value.Text.ShouldBe("True False");
        (await test.RunToEndAsync(later)).Value.Text.ShouldBe("True True");
    }

    [Fact]
    public async Task Sends_a_step_to_several_agents_of_one_type_or_of_several()
    {
        await using var test = await Scripted.StartAsync(
            (job, _, _) => Task.FromResult($"{job}!"),
            configure: coordination =>
            {
                coordination.Services.AddAgent<Scripted>(Checker);
                coordination.AddConsensus(consensus =>
                {
                    string[] voters = ["ann", "bob", "cy"];
                    foreach (var voter in voters)
                        consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
                    consensus.Policies.Add(new BallotPolicy { Name = "answers", Voters = [.. voters] });
                });
            }
        );
        var (plan, job) = (Plan.Named("sort"), new Job("a"));

        var agreement = new AgreementPlan { Policy = "answers", Compare = "exact" };
        var first = plan.AddStep("first", Reader, job, new() { Agents = 3, Agreement = agreement });
        var second = plan.AddStep("second", [Reader, Checker], () => new(first.Output.Text), new() { Agreement = agreement });

        var run = await test.RunToEndAsync(await test.Runs.SubmitAsync(plan));
        run.Status.ShouldBe(RunInfo.Completed, $"{run.Problems} {run.Detail}");
        run.Output(second).Text.ShouldBe("a!!");
        plan.Build().Steps.Select(step => (step.Agents, step.Electorate?.Count)).ShouldBe([(3, null), (null, 2)]);
        Should
            .Throw<ArgumentException>(() => plan.AddStep("third", [Reader, new("checker", version: 2)], job, new()))
            .Message.ShouldContain("the same Name");
    }

    [Fact]
    public async Task Waits_for_each_question_of_a_turn_and_its_child_run_once_and_then_for_the_end()
    {
        static async Task<string> WorkAsync(string job, AgentContext context, CancellationToken token) =>
            job == "child"
                ? $"{(await context.AskPersonAsync<Limit>("limit", new("How much?"), token)).Cents}"
                : $"{await context.AskPersonAsync<bool>("go", new("Go?"), token)} {(await context.CallAsync("child", Reader, new Job("child"), token)).Text}";
        await using var test = await Scripted.StartAsync(WorkAsync);
        var (runs, seen) = (test.Runs, new List<string>());
        var run = await runs.Conversation(Reader, "ada").SendAsync(new Job("parent"), "m1");
        object Decide(OpenQuestion question)
        {
            seen.Add(question.QuestionId);
            return question.QuestionId == "go" ? true : new Limit(seen.Count == 2 ? 900 : 9);
        }

        while (await runs.WaitForQuestionAsync(run, TimeSpan.FromMinutes(5)) is { } asked)
            await runs.AnswerAsync(asked.RunId, asked.StepId, asked.QuestionId, Decide(asked), answeredBy: "ana");

        seen.ShouldBe(["go", "limit", "limit"]);
        (await runs.WaitAsync(run, TimeSpan.Zero)).Value.Text.ShouldBe("True 9");
        await Should.ThrowAsync<TimeoutException>(runs.WaitForQuestionAsync(Guid.NewGuid(), TimeSpan.Zero));
    }
}
