using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>Steps that call runs and wait for them, on a real broker and database.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class Agents_that_call_agents
{
    private const string Type = "caller";

    public sealed record Job(string Do, int Levels = 0);

    public sealed record Sum(int Leaves, string Note = "");

    private sealed class Caller(RunClient runs) : IAgent<Job, Sum>
    {
        public async Task<Sum> ExecuteAsync(Job task, AgentContext context, CancellationToken cancellationToken)
        {
            switch (task.Do)
            {
                case "wait":
                    context.Ask<bool>("go-on", "May it end?");
                    return new Sum(1);
                case "fail":
                    throw new PermanentFailure("it cannot be done");
                case "hide":
                    try
                    {
                        await context.CallAsync("slow", Plans("wait"), cancellationToken);
                        return new Sum(1, "ended");
                    }
                    catch (Exception)
                    {
                        return new Sum(0, "did not wait");
                    }
                case "try":
                    try
                    {
                        return Of(await context.CallAsync("failing", Plans("fail"), cancellationToken));
                    }
                    catch (RunFailure failure)
                    {
                        return new Sum(0, $"{failure.Run.Status}: {failure.Run.Detail}");
                    }
                case "unknown":
                    await context.CallAsync("nobody", Plan.Named("nobody").Step("one", "no-such-agent", task).Build(), cancellationToken);
                    return new Sum(1);
                case "submit":
                    var run = await runs.SubmitAsync(Plans("wait"), cancellationToken: cancellationToken);
                    var alone = await runs.SubmitAsync(Plans("wait"), new SubmitOptions { Detached = true }, cancellationToken);
                    return new Sum(0, $"{run} {alone}");
                default:
                    if (task.Levels == 0)
                        return new Sum(1);
                    var below = await Task.WhenAll(
                        context.CallAsync("left", Plans("count", task.Levels - 1), cancellationToken),
                        context.CallAsync("right", Plans("count", task.Levels - 1), cancellationToken)
                    );
                    return new Sum(below.Sum(run => Of(run).Leaves));
            }
        }
    }

    private static RunPlan Plans(string what, int levels = 0) => Plan.Named(what).Step("one", Type, new Job(what, levels)).Build();

    private static Sum Of(RunInfo run) => System.Text.Json.JsonSerializer.Deserialize<Sum>(run.Outputs["one"], AgentJson.Options)!;

    private static async Task<Fleet> FleetAsync(int slots = 4)
    {
        var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        await fleet.WorkAsync(services => services.AddAgent<Caller>(Type, agent => agent.Concurrency = slots), Type);
        return fleet;
    }

    [Fact, Trait("req", "BKP-05")]
    public async Task All_complete_though_parents_take_every_place_and_wait_for_children_of_their_own_type()
    {
        await using var fleet = await FleetAsync(slots: 2);
        List<Guid> runs = [await fleet.SubmitAsync(Plans("count", 3)), await fleet.SubmitAsync(Plans("count", 3))];

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed" && Of(run).Leaves == 8);

        // Each was called once, however often its parent began again.
        foreach (var run in runs)
        {
            (await fleet.CountAsync("coord_v1_children", $"root_run_id = '{run}'")).ShouldBe(14);
            (await fleet.CountAsync("coord_v1_children", $"parent_run_id = '{run}' AND call IN ('left', 'right') AND depth = 1")).ShouldBe(
                2
            );
        }
        (await fleet.CountAsync("coord_v1_steps", "attempt > 1")).ShouldBe(0, "Waiting uses up no attempt.");
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task A_cancelled_run_takes_the_runs_below_it_along()
    {
        await using var fleet = await FleetAsync();
        var top = await fleet.SubmitAsync(Plans("hide"));
        await fleet.UntilAsync(1, "coord_v1_steps", "status = 'input-wait'");
        await fleet.UntilAsync(1, "coord_v1_steps", $"run_id = '{top}' AND note = 'waits for run ''slow'''");

        await fleet.Runs.CancelAsync(top, "somebody");

        (await fleet.Runs.WaitAsync(top, Fleet.Soon)).Status.ShouldBe("cancelled");
        await fleet.UntilAsync(1, "coord_v1_children", $"parent_run_id = '{top}' AND status = 'cancelled'");
    }

    [Fact]
    public async Task No_catch_of_an_agent_hides_that_it_waits()
    {
        await using var fleet = await FleetAsync();
        var top = await fleet.SubmitAsync(Plans("hide"));
        await fleet.UntilAsync(1, "coord_v1_steps", "status = 'input-wait'");
        var child = await ChildAsync(fleet, top);

        await AnswerAsync(fleet, child, "go-on", true);

        Of(await fleet.Runs.WaitAsync(top, Fleet.Soon)).Note.ShouldBe("ended");
    }

    [Fact]
    public async Task A_run_that_fails_or_is_refused_is_told_to_the_step_that_called_it()
    {
        await using var fleet = await FleetAsync();
        var tried = await fleet.SubmitAsync(Plans("try"));
        var unknown = await fleet.SubmitAsync(Plans("unknown"));

        Of(await fleet.Runs.WaitAsync(tried, Fleet.Soon)).Note.ShouldBe("failed: it cannot be done");
        var refused = await fleet.Runs.WaitAsync(unknown, Fleet.Soon);
        (refused.Status, refused.Reason).ShouldBe(("failed", ReasonCode.AdmissionDenied));
    }

    [Theory, Trait("req", "BKP-05")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deeper_than_three_levels_a_person_has_the_word(bool allows)
    {
        await using var fleet = await FleetAsync();
        var top = await fleet.SubmitAsync(Plans("count", 4));
        await fleet.UntilAsync(8, "coord_v1_steps", $"status = 'input-wait' AND question_id = '{InputRequired.MoreRunsQuestion}'");

        foreach (var child in await RunsAsync(fleet, $"root_run_id = '{top}' AND depth = 3"))
            await AnswerAsync(fleet, child, InputRequired.MoreRunsQuestion, allows);

        var end = await fleet.Runs.WaitAsync(top, Fleet.Soon);
        end.Status.ShouldBe(allows ? "completed" : "failed");
        if (allows)
            Of(end).Leaves.ShouldBe(16);
        else
            end.Reason.ShouldBe(ReasonCode.DepthExceeded);
    }

    [Fact]
    public async Task What_a_step_submits_belongs_to_its_tree_and_outlives_the_step_unless_it_is_detached()
    {
        await using var fleet = await FleetAsync();
        var top = await fleet.SubmitAsync(Plans("submit"));
        var ids = Of(await fleet.Runs.WaitAsync(top, Fleet.Soon)).Note.Split(' ').Select(Guid.Parse).ToArray();

        await fleet.UntilAsync(2, "coord_v1_runs", $"status = 'running' AND run_id IN ('{ids[0]}', '{ids[1]}')");
        (await RunsAsync(fleet, $"parent_run_id = '{top}' AND call IS NULL")).ShouldBe([ids[0]]);
    }

    private static async Task<Guid> ChildAsync(Fleet fleet, Guid parent) =>
        (await RunsAsync(fleet, $"parent_run_id = '{parent}'")).Single();

    private static Task<IReadOnlyList<Guid>> RunsAsync(Fleet fleet, string which) =>
        fleet.Units.QueryAsync(
            new Persistence.Statement($"SELECT run_id FROM coordination.coord_v1_children WHERE {which} ORDER BY run_id"),
            row => row.GetGuid(0)
        );

    private static Task AnswerAsync(Fleet fleet, Guid run, string question, object answer) =>
        fleet.Runs.AnswerAsync(run, "one", question, answer, "somebody", TestContext.Current.CancellationToken);
}
