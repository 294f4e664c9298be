using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_run_with_a_start_time
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddDays(100);
    private static readonly RunPlan Plan = Plans.Of(Plans.Step("a"), Plans.Step("b"), Plans.Step("c", "a")) with { DeadlineMs = 60_000 };

    [Fact]
    public void Sends_nothing_before_it_and_counts_its_deadline_from_it()
    {
        var run = new RunScript(Plan, startAt: Start);
        run.Sent.ShouldBeEmpty();
        run.Receive(run.Submission).Sent.ShouldBeEmpty();

        run.FireNext().Sent.ShouldBe(["a/1", "b/1"]);

        (run.Now, run.State.DeadlineAt).ShouldBe((Start, Start.AddMinutes(1)));
        run.Complete("a").Complete("b").Complete("c").State.Status.ShouldBe(RunStatus.Completed);
        run.Timers.ShouldBeEmpty();
    }

    [Fact]
    public void Asks_for_its_locks_only_when_it_starts()
    {
        var run = new RunScript(Plan with { Locks = ["ledger"] }, startAt: Start);
        run.State.LockRequests().ShouldBeEmpty();

        run.FireNext().State.LockRequests().ShouldHaveSingleItem().Value.AskedAt.ShouldBe(Start);
    }

    [Fact]
    public void Ends_at_once_when_it_is_cancelled_before()
    {
        var run = new RunScript(Plan, startAt: Start).Cancel();

        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunCancelled>();
        run.Timers.ShouldBeEmpty();
        run.Fire(new RunTimer(RunTimerKind.Start), Start).Sent.ShouldBeEmpty();
    }

    [Fact]
    public void Starts_now_if_that_time_has_come() => new RunScript(Plan, startAt: DateTimeOffset.UnixEpoch).Sent.ShouldBe(["a/1", "b/1"]);

    [Fact, Trait("kind", "compatibility")]
    public void Is_neither_read_nor_changed_by_a_host_that_would_start_it_early()
    {
        var run = new RunScript(Plan, startAt: Start);
        var saga = new RunSaga();
        saga.Store(run.State);

        saga.LockVersion.ShouldNotBeNull();
        ContractCatalog.Of(run.Submission).Id.ShouldBe("run.submit.v2");
        ContractReader
            .Read("run.submit.v1", "6", ContractJson.Serialize(run.Submission), ContractLimits.Default)
            .Problems.ShouldHaveSingleItem()
            .Message.ShouldContain("is a start time, which an older host would ignore");
    }
}
