using Coordination.Contracts;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_step_that_is_queued_at_the_deadline
{
    [Fact]
    public void Expires_its_run_even_if_its_worker_replies_before_the_timer_arrives()
    {
        var run = new RunScript(Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a"))).Complete("a");
        run.Now = run.State.DeadlineAt;

        run.FailStep("b", reason: ReasonCode.Expired).Compensated("a");

        (run.State.Status, run.State.Reason).ShouldBe((RunStatus.Expired, ReasonCode.DeadlineExceeded));
    }
}
