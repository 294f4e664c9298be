using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

// How many runs steps may call, and who may say so. In one process their agents have the library, and the workers' tables are there.
[Trait("tier", "wide")]
public sealed partial class Runs_on_broker_and_database
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);
    private static readonly CallLimits Two = new() { Depth = 2, Runs = 2 };

    [Fact]
    [Trait("req", "BKP-05")]
    public async Task The_first_plan_of_a_tree_allows_more_runs_unless_a_step_has_written_it()
    {
        await using var host = await StartAsync(runs => (runs.MaxDepth, runs.MaxDescendants) = (1, 1));
        host.Agent.Answer = _ => null;
        var plain = Plans.Of(Plans.Step("a"));
        var generous = plain with { Calls = Two };

        (await CallsAsync(host, await RootAsync(plain), plain, plain)).ShouldBe(["running", ReasonCode.DepthExceeded]);
        (await CallsAsync(host, await RootAsync(generous), plain, plain, plain)).ShouldBe(["running", "running", ReasonCode.DepthExceeded]);
        (await CallsAsync(host, await RootAsync(generous, cause: Guid.NewGuid()), plain, plain)).ShouldBe([
            "running",
            ReasonCode.DepthExceeded,
        ]);

        // A called run cannot raise what its tree has.
        var (called, _) = await CallAsync(host, await RootAsync(plain), generous);
        (await CallAsync(host, called, plain)).End.ShouldBe(ReasonCode.DepthExceeded);

        async Task<Guid> RootAsync(RunPlan plan, Guid? cause = null)
        {
            var id = Guid.CreateVersion7();
            var submission = new SubmitRun
            {
                RunId = id,
                Plan = plan,
                Requester = "tester",
            };
            await host.SendAsync(id, submission, envelope => envelope with { CausationId = cause });
            await host.UntilAsync(id, "running");
            return id;
        }
    }

    [Fact]
    [Trait("req", "BKP-05")]
    public async Task An_agent_type_may_call_as_many_runs_as_it_has_announced_up_to_the_ceiling_of_the_host()
    {
        await using var host = await StartAsync(runs => (runs.MaxDescendants, runs.DescendantsCeiling) = (1, 2));
        host.Agent.Answer = _ => null;
        var plan = Plans.Of(Plans.Step("a"));

        await AnnounceAsync(new CallLimits { Runs = 1_000 }, "2");
        (await CallsAsync(host, await RootAsync(), plan, plan, plan)).ShouldBe(["running", "running", ReasonCode.DepthExceeded]);
        await AnnounceAsync(new CallLimits(), "3");
        (await CallsAsync(host, await RootAsync(), plan, plan)).ShouldBe(["running", ReasonCode.DepthExceeded]);

        async Task<Guid> RootAsync()
        {
            var id = await host.SubmitAsync(plan);
            await host.UntilAsync(id, "running");
            return id;
        }

        async Task AnnounceAsync(CallLimits calls, string build)
        {
            var announced = new AgentAnnounced
            {
                AgentType = Plans.Agent,
                Instance = "here:1",
                Build = build,
                Contracts = [],
                Compensates = true,
                Calls = calls,
            };
            await host.SendAsync(Guid.CreateVersion7(), announced, envelope => envelope with { RunId = null }, Wire.RegistryEndpoint);
            var agents = new Statement($"SELECT build FROM {host.Units.Dialect.Table("coord_v1_agents")}");
            await Eventually.Until(
                async () => (await host.Units.QueryAsync(agents, row => row.GetString(0))).Contains(build),
                Soon,
                "the announcement to be kept"
            );
        }
    }

    private static async Task<IReadOnlyList<string>> CallsAsync(RunHost host, Guid caller, params RunPlan[] plans)
    {
        var ends = new List<string>();
        foreach (var plan in plans)
            ends.Add((await CallAsync(host, caller, plan)).End);
        return ends;
    }

    /// <summary>What becomes of a run that the step of another one calls: its status, or why it is refused.</summary>
    private static async Task<(Guid Id, string End)> CallAsync(RunHost host, Guid caller, RunPlan plan)
    {
        var id = Guid.CreateVersion7();
        var submission = new SubmitRun
        {
            RunId = id,
            Plan = plan,
            Requester = "tester",
            Parent = new RunParent
            {
                RunId = caller,
                StepId = "a",
                Call = $"{id:N}",
            },
        };
        await host.SendAsync(id, submission);
        string? end = null;
        await Eventually.Until(
            async () =>
                (end = (await host.FindAsync(id))?.Status ?? (await host.RejectionsAsync(id)).Select(one => one.Reason).FirstOrDefault())
                    is not null,
            Soon,
            "the run to be judged"
        );
        return (id, end!);
    }
}
