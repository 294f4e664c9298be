using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("kind", "security")]
public sealed class When_a_team_asserts_a_caller
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_identity_names_that_team_and_a_child_run_cannot_have_another()
    {
        await using var street = new Street();
        await street.InstallAsync();
        await street.AddAsync("green", "--agents", Street.Vacant);
        await street.StartHostAsync(_ => { });
        var team = await street.StartAsync("green", services => services.AddAgent<Witness>(Street.Vacant));
        var runs = team.Services.GetRequiredService<RunClient>();

        var run = await runs.SubmitAsync(
            PlanOf(1),
            new()
            {
                Caller = new() { Subject = "ann", Team = "blue" },
            },
            Cancel
        );

        (await runs.WaitAsync(run, Street.Patience, Cancel)).Output<string>("look").ShouldStartWith("ann of green");
    }

    private static Contracts.V1.RunPlan PlanOf(int depth) => Plan.Named("look").Step("look", Street.Vacant, new Depth(depth)).Build();

    private sealed record Depth(int Left);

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
