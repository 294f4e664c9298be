using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_question_without_a_limit
{
    [Fact]
    public void Lets_its_run_expire_even_if_the_hosts_clock_lags_behind_its_timer()
    {
        var run = new RunScript(Plans.Of(Plans.Step("a")), new RunLimits()).Ask("a", "approve");
        run.Wait(run.State.DeadlineAt - run.Now - TimeSpan.FromMilliseconds(1));

        run.Fire(new RunTimer(RunTimerKind.Question, "a", 1), run.Now).State.Status.ShouldBe(RunStatus.Expired);
    }
}
