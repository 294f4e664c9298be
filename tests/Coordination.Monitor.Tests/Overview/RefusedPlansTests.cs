using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor.Tests.Overview;

public sealed class RefusedPlansTests
{
    private static readonly DateTimeOffset Now = new(2026, 11, 27, 12, 0, 0, TimeSpan.Zero);

    [Fact, Trait("req", "OPS-01")]
    public void Agent_types_nobody_has_announced_are_named_with_the_plans_that_want_them()
    {
        var refused = new[] { Refused(1, "refund", "hold"), Refused(2, "refund") };

        RefusedPlans
            .Unknown(refused)
            .ShouldBe([new UnknownAgent("refund", 2, Now.AddMinutes(1)), new UnknownAgent("hold", 1, Now.AddMinutes(1))]);
    }

    [Fact, Trait("req", "OPS-01")]
    public void A_rejection_that_a_release_has_stored_names_its_agent_type_too() =>
        RefusedPlans
            .Unknown([
                (
                    Now,
                    """[{"code":"ADMISSION_DENIED","path":"plan.steps[0].agentType","message":"there is no agent type 'refund'; known types: other"}]"""
                ),
            ])
            .ShouldBe([new UnknownAgent("refund", 1, Now)]);

    // As the host refuses it.
    private static (DateTimeOffset, string) Refused(int minute, params string[] types)
    {
        var plan = new RunPlan { Name = "test", Steps = [.. types.Select(type => new PlanStep { Id = type, AgentType = type })] };
        var problems = PlanCheck.Check(plan, new HashSet<string>(["other"]), new RunLimits());
        problems.ShouldAllBe(problem => problem.Code == ReasonCode.AdmissionDenied);
        return (Now.AddMinutes(minute), StoredProblem.Write(problems.Select(problem => problem with { Message = "Reworded." })));
    }
}
