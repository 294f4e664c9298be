using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

public sealed class The_time_of_a_suspended_step
{
    private readonly RunScript run = new(Of(Step("a")));

    private StepProgress Report(int atSecond)
    {
        run.Now = DateTimeOffset.UnixEpoch.AddSeconds(atSecond);
        return new StepProgress
        {
            RunId = run.State.RunId,
            StepId = "a",
            Attempt = 1,
            Sequence = atSecond,
        };
    }

    private void Suspend(int atSecond, string reason, long? remainingMs = null) =>
        run.Receive(
            Report(atSecond) with
            {
                Wait = new StepWait
                {
                    Reason = reason,
                    For = "run 'b'",
                    WorkedMs = 2_000,
                    RemainingMs = remainingMs,
                },
            }
        );

    private (long? Queued, long? Worked, long? Suspended) Complete(int atSecond)
    {
        run.Now = DateTimeOffset.UnixEpoch.AddSeconds(atSecond);
        run.Receive(
            new StepCompleted
            {
                RunId = run.State.RunId,
                StepId = "a",
                Attempt = 1,
                Output = Json("{}"),
                WorkedMs = 3_000,
            }
        );
        return (run.State["a"].WaitedMs, run.State["a"].WorkedMs, run.State["a"].SuspendedMs);
    }

    [Fact]
    public void Is_divided_into_queue_time_run_time_and_suspension()
    {
        Suspend(atSecond: 3, WaitReason.ChildRuns);
        run.State["a"].WaitingOn.ShouldBe("run 'b'");
        run.Receive(Report(atSecond: 67) with { QueuedMs = 4_000 });
        run.State["a"].Wait.ShouldBeNull();

        Complete(atSecond: 70).ShouldBe((5_000, 5_000, 60_000));
    }

    [Theory]
    [InlineData(null, 1_000L, 64_000L)]
    [InlineData(60_000L, 5_000L, 60_000L)]
    public void Is_estimated_if_no_resumption_is_reported(long? remainingMs, long queued, long suspended)
    {
        Suspend(atSecond: 3, WaitReason.Backoff, remainingMs);

        Complete(atSecond: 70).ShouldBe((queued, 5_000, suspended));
    }

    [Fact]
    public void Is_not_changed_by_a_report_that_the_result_has_overtaken()
    {
        var times = Complete(atSecond: 5);
        Suspend(atSecond: 6, WaitReason.Paused);

        (run.State["a"].WaitingOn, run.State["a"].WaitedMs).ShouldBe((null, times.Queued));
    }

    [Fact]
    public void Has_a_known_reason_and_a_bounded_history_whatever_a_worker_reports()
    {
        for (var second = 1; second <= 1_100; second++)
            Suspend(second, $"reason-{second}");

        run.State["a"].Wait!.Reason.ShouldBe(WaitReason.Other);
        run.All.OfType<RunAction.Record>().Count().ShouldBeInRange(2_000, 2_010);
    }
}
