using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Locks.Lockers;

namespace Coordination.EndToEnd.Tests.Locks;

public sealed class A_lock_in_a_file() : LockContract(onServers: false);

[Trait("needs", "servers")]
public sealed class A_lock_on_servers() : LockContract(onServers: true);

public abstract class LockContract(bool onServers)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "LCK-09"), Trait("req", "STA-04"), Trait("req", "LCK-02"), Trait("req", "LCK-03")]
    public async Task Is_granted_with_rising_tokens_in_order_of_arrival_and_to_compensations_first()
    {
        await using var fleet = await StartAsync(onServers);
        var failing = await fleet.BeginAsync(
            PlanOf(new("early")).Locks("a").Step("two", "locker", new Work("fails", Waits: true, Fails: true), after: ["one"]),
            "fails"
        );
        await fleet.BeginAsync(PlanOf(new("holder", Waits: true)).Locks("a"), "holder");
        await fleet.QueueAsync(PlanOf(new("both")).Locks("b", "a"));
        var leaves = await fleet.QueueAsync(PlanOf(new("leaves")).Locks("a"));
        await fleet.QueueAsync(PlanOf(new("run")).RunLocks("a"));
        var last = await fleet.QueueAsync(PlanOf(new("last")).Locks("a", "b"));
        await fleet.UntilAsync(2, "coord_v1_steps WHERE status = 'pending' AND waiting_on = 'locks a, b'");
        await fleet.EndAsync(await fleet.SubmitAsync(PlanOf(new("other tenant")).Locks("a"), tenant: "other"));
        await fleet.Runs.CancelAsync(leaves, "ana", cancellationToken: Token);
        await fleet.EndAsync(leaves);
        fleet.Continue("fails");
        await fleet.UntilAsync(1, "coord_v1_locks WHERE compensating");

        fleet.Continue("holder");

        await fleet.EndAsync(last);
        (await fleet.EndAsync(failing)).Compensated.ShouldBe(["one"]);
        fleet.Begun.Select(one => one.Id).ShouldBe(["early", "fails", "holder", "other tenant", "undo early", "both", "run", "last"]);
        fleet.Begun.Where(one => one.Token is null).Select(one => one.Id).ShouldBe(["fails"]);
        fleet.Begun.Select(one => one.Token).OfType<long>().Pairs().ShouldAllBe(pair => pair.First < pair.Second);
        (await fleet.CountAsync("lock_request")).ShouldBe(0);
    }

    [Fact, Trait("req", "LCK-05"), Trait("req", "LCK-02")]
    public async Task Is_shared_with_child_runs_which_may_use_no_other_name()
    {
        await using var fleet = await StartAsync(onServers);
        var child = PlanOf(new("child", Waits: true, Adds: "a")).Records("a");
        var parent = await fleet.BeginAsync(PlanOf(new("parent", Calls: child)).Locks("a", "b"), "child");
        var outsider = await fleet.QueueAsync(PlanOf(new("outsider")).Locks("b"));

        fleet.Continue("child");

        (await fleet.EndAsync(parent)).Status.ShouldBe("completed");
        await fleet.EndAsync(outsider);
        fleet.Begun.Select(one => one.Id).Where(id => id != "parent").ShouldBe(["child", "parent again", "outsider"]);
        fleet.Begun.Select(one => one.Token!.Value).Pairs().ShouldAllBe(pair => pair.First < pair.Second);
        var refused = await fleet.RunAsync(PlanOf(new("greedy", Calls: PlanOf(new("never")).Locks("c"))).Locks("a"));
        refused.Detail.ShouldNotBeNull().ShouldContain("'c' is not allowed below the holder of lock a");
    }

    [Fact, Trait("req", "LCK-01")]
    public async Task Takes_its_name_from_an_earlier_output_or_fails_with_its_position()
    {
        await using var fleet = await StartAsync(onServers);
        PlanBuilder Found(string id) =>
            PlanOf(new(id))
                .Step("two", "locker", new { adds = "account/17" }, inputFrom: new Dictionary<string, string> { ["id"] = "one#/id" })
                .Records("account/{/id}");

        var ends = await Task.WhenAll(fleet.RunAsync(Found("17")), fleet.RunAsync(Found("")));

        ends.Select(end => end.Status).ShouldBe(["completed", "failed"]);
        ends[1].Detail.ShouldStartWith("plan.steps[1].records[0]: the input at '/id' cannot fill");
    }

    [Fact, Trait("req", "LCK-04"), Trait("req", "STA-03")]
    public async Task Is_taken_from_a_holder_at_its_limit_whose_late_result_writes_nothing()
    {
        await using var fleet = await StartAsync(onServers, runs => runs.LockDelay = TimeSpan.FromHours(1));
        var frozen = await fleet.SubmitAsync(PlanOf(new("frozen", Waits: true, Adds: "a")).Records("a").HoldLimit(TimeSpan.FromSeconds(2)));

        var end = await fleet.EndAsync(frozen);

        (end.Status, end.Reason).ShouldBe(("failed", ReasonCode.LockTimeout));
        var next = await fleet.QueueAsync(PlanOf(new("next")).Locks("a"));
        (await fleet.CountAsync("coord_v1_locks WHERE state = 'closed'")).ShouldBe(1);
        fleet.Continue("frozen");
        await fleet.UntilAsync(1, "run_history WHERE type = 'stale'");
        var units = fleet.Get<IUnitOfWorkFactory>();
        await units.ExecuteAsync(new Statement($"UPDATE {units.Dialect.Table("lock_request")} SET closed_until = granted_at"), Token);
        (await fleet.SweptEndAsync(next)).Status.ShouldBe("completed");
        (await fleet.Records.GetAsync("a", cancellationToken: Token)).ShouldBeNull();
    }

    [Fact, Trait("req", "LCK-04")]
    public async Task Is_released_by_an_operator_from_a_run_which_takes_it_again_to_compensate()
    {
        await using var fleet = await StartAsync(onServers);
        var holder = await fleet.BeginAsync(
            PlanOf(new("done")).Step("two", "locker", new Work("asks", Asks: true), after: ["one"]).RunLocks("a"),
            "asks"
        );
        var next = await fleet.QueueAsync(PlanOf(new("next")).Locks("a"));
        await fleet.UntilAsync(1, "coord_v1_steps WHERE status = 'input-wait'");

        await using (var work = fleet.Get<IUnitOfWorkFactory>().Create())
        {
            (await fleet.Get<LockAdmin>().ReleaseAsync(work, "default", "a", next, "ana", Token)).ShouldBeEmpty();
            (await fleet.Get<LockAdmin>().ReleaseAsync(work, "default", "a", holder, "ana", Token)).ShouldBe([holder]);
            (await fleet.Get<LockAdmin>().ReleaseAsync(work, "default", "a", holder, "bo", Token)).ShouldBeEmpty();
            await work.CommitAsync(Token);
        }

        var end = await fleet.EndAsync(holder);
        (end.Status, end.Reason, end.Compensated.Count).ShouldBe(("failed", ReasonCode.LockTimeout, 1));
        await fleet.EndAsync(next);
        fleet.Begun.Select(one => one.Id).ShouldBe(["done", "asks", "undo done", "next"]);
        (await fleet.CountAsync("run_history WHERE type = 'lock-revoked' AND data LIKE '%ana released lock a%'")).ShouldBe(1);
    }

    [Fact, Trait("req", "LCK-04")]
    public async Task Is_given_back_by_a_step_that_no_worker_starts_while_other_work_waits()
    {
        await using var fleet = await StartAsync(onServers, runs => runs.LockStartLimit = TimeSpan.FromMilliseconds(200));
        await fleet.BeginAsync(PlanOf(new("busy", Waits: true), "narrow"), "busy");
        var unstarted = await fleet.SubmitAsync(PlanOf(new("unstarted"), "narrow").Locks("a"));
        await fleet.UntilAsync(1, "coord_v1_locks WHERE state = 'held'");

        (await fleet.RunAsync(PlanOf(new("other")).Locks("a"))).Status.ShouldBe("completed");

        fleet.Continue("busy");
        (await fleet.EndAsync(unstarted)).Status.ShouldBe("completed");
        fleet.Begun.Select(one => one.Id).ShouldBe(["busy", "other", "unstarted"]);
    }

    [Fact, Trait("req", "STA-01"), Trait("req", "STA-08")]
    public async Task Guards_a_record_that_changes_only_with_an_accepted_result_or_a_version_check()
    {
        await using var fleet = await StartAsync(onServers);
        (await fleet.Records.PutAsync("n", new { count = 10, owner = "ana" }, ifVersion: 0, cancellationToken: Token)).ShouldBe(1);
        var plan = PlanOf(new("first", Adds: "n"))
            .Records("n")
            .Step("two", "locker", new Work("second", Waits: true, Adds: "n", Fails: true), after: ["one"])
            .Records("n");
        var run = await fleet.BeginAsync(plan, "second");

        (
            await Should.ThrowAsync<RecordConflictException>(fleet.Records.PutAsync("n", 0, ifVersion: 2, cancellationToken: Token))
        ).HeldBy.ShouldBe(run);
        fleet.Continue("second");
        await fleet.EndAsync(run);

        (
            await Should.ThrowAsync<RecordConflictException>(fleet.Records.PutAsync("n", 0, ifVersion: 2, cancellationToken: Token))
        ).Version.ShouldBe(3);
        var history = await fleet.Records.HistoryAsync("n", cancellationToken: Token);
        history
            .Select(one => (one.Version, one.As<Counter>()!.Count, one.RunId, one.StepId))
            .ShouldBe([(3, 10, run, "one"), (2, 11, run, "one"), (1, 10, null, null)]);
        history[0].Value.GetProperty("owner").GetString().ShouldBe("ana");
        (await fleet.Records.GetAsync("n", "other", Token)).ShouldBeNull();
        var units = fleet.Get<IUnitOfWorkFactory>();
        await units.ExecuteAsync(
            new Statement(
                $"UPDATE {units.Dialect.Table("shared_record")} SET replaced_at = @old WHERE version = 1",
                ("old", DateTimeOffset.UnixEpoch, ColumnKind.Time)
            ),
            Token
        );
        await fleet.Get<Sagas.Locks.LockSweep>().DeleteOldVersionsAsync(Token);
        (await fleet.Records.HistoryAsync("n", cancellationToken: Token)).Select(one => one.Version).ShouldBe([3, 2]);
    }

    [Fact, Trait("req", "STA-01")]
    public async Task Is_kept_for_a_retry_when_an_agent_swallows_its_timeout_instead_of_changing_its_record()
    {
        await using var fleet = await StartAsync(onServers);
        var work = new Work("swallows", Adds: "n", Hangs: true);

        var end = await fleet.RunAsync(
            Plan.Named("locks").Step("one", "locker", work, timeout: TimeSpan.FromSeconds(2), retry: new() { MaxAttempts = 5 }).Records("n")
        );

        (end.Status, (await fleet.Records.GetAsync("n", cancellationToken: Token))?.Version).ShouldBe(("completed", 1));
        (await fleet.CountAsync("run_history WHERE type = 'lock-granted'")).ShouldBe(1);
    }

    [Fact, Trait("req", "STA-01")]
    public async Task Refuses_records_that_are_too_large_and_keeps_their_values()
    {
        await using var fleet = await StartAsync(onServers);
        foreach (var name in (string[])["x", "y"])
            await fleet.Records.PutAsync(name, new Counter(1, new string('x', 20_000)), ifVersion: 0, cancellationToken: Token);

        await Should.ThrowAsync<ArgumentException>(
            fleet.Records.PutAsync("x", new string('x', 33_000), ifVersion: 1, cancellationToken: Token)
        );
        (await fleet.RunAsync(PlanOf(new("grows", Adds: "x", Bytes: 33_000)).Records("x")))
            .Detail.ShouldNotBeNull()
            .ShouldContain("store a reference instead");
        (await fleet.RunAsync(PlanOf(new("both")).Records("x", "y"))).Detail.ShouldNotBeNull().ShouldContain("name fewer records");
        (await fleet.RunAsync(PlanOf(new("unnamed", Adds: "y")).Records("x")))
            .Detail.ShouldNotBeNull()
            .ShouldContain("add it to the step's records");

        (await fleet.CountAsync("shared_record"), await fleet.CountAsync("lock_request")).ShouldBe((2, 0));
    }
}

internal static class Neighbours
{
    public static IEnumerable<(T First, T Second)> Pairs<T>(this IEnumerable<T> items)
    {
        var all = items.ToList();
        return all.Zip(all.Skip(1));
    }
}
