using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("kind", "security")]
public sealed class When_a_team_asserts_a_caller
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_identity_names_that_team_and_a_child_run_cannot_have_another()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartHostAsync(_ => { });
        var team = await installation.StartAsync("green", services => services.AddAgent<Witness>(TeamInstallation.Vacant));
        var runs = team.Services.GetRequiredService<RunClient>();

        var run = await runs.SubmitAsync(
            PlanOf(1),
            new()
            {
                Caller = new() { Subject = "ann", Team = "blue" },
            },
            Cancel
        );

        (await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Output<string>("look").ShouldStartWith("ann of green");
    }

    [Fact]
    public async Task The_identity_is_no_fact_so_an_operator_decides_on_the_call_that_needs_it()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartHostAsync(_ => { });
        var team = await installation.StartAsync(
            "green",
            services => services.AddAgent<Mailer>(TeamInstallation.Vacant, agent => agent.Contained = true)
        );
        var (runs, operators) = (team.Services.GetRequiredService<RunClient>(), installation.Host<RunClient>());

        var run = await runs.SubmitAsync(PlanOf(0), new() { Caller = new() { Subject = "ann" } }, Cancel);

        var question = (await operators.WaitForQuestionAsync(run, TeamInstallation.MaxWait, Cancel)).ShouldNotBeNull();
        question.Question.ShouldStartWith("The step has no trusted fact of the kind 'caller'");
        await operators.AnswerAsync(run, question.StepId, question.QuestionId, false, "operator", Cancel);
        (await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Output<string>("look").ShouldBe($"sent; {EffectFunction.Rejected}");
    }

    private static Contracts.V1.RunPlan PlanOf(int depth) =>
        Plan.Named("look").Step("look", TeamInstallation.Vacant, new Depth(depth)).Build();

    private sealed record Depth(int Left);

    private sealed class Mailer : IAgent<Depth, string>
    {
        public async Task<string> ExecuteAsync(Depth input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Trust("staff", new { Subject = "eve" });
            return $"{await MailAsync("staff", "eve")}; {await MailAsync("caller", "ann")}";

            ValueTask<object?> MailAsync(string kind, string recipient) =>
                context
                    .Tool(
                        AIFunctionFactory.Create((string to) => "sent", "mail"),
                        new EffectTool("mail")
                        {
                            Scope = ["to"],
                            Requires = new(kind) { Equal = { ["to"] = "/subject" } },
                        }
                    )
                    .InvokeAsync(new() { ["to"] = recipient }, cancellationToken);
        }
    }

    private sealed class Witness(RunClient runs) : IAgent<Depth, string>
    {
        public async Task<string> ExecuteAsync(Depth input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Left == 0)
                return $"{context.Caller?.Subject} of {context.Caller?.Team}";
            await Should.ThrowAsync<ArgumentException>(() =>
                runs.SubmitAsync(PlanOf(0), new() { Caller = new() { Subject = "bob" } }, cancellationToken)
            );
            return (await context.CallAsync("child", PlanOf(0), cancellationToken)).Output<string>("look")!;
        }
    }
}
