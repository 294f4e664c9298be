using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Locks.Lockers;

namespace Coordination.EndToEnd.Tests.Locks;

[Trait("needs", "servers")]
public sealed class Locks_between_hosts
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "STA-01"), Trait("req", "LCK-03")]
    [Trait("tier", "smoke")]
    public async Task Lose_no_update_whatever_the_order_of_their_names()
    {
        await using var fleet = await StartAsync(onServers: true, processes: 2);
        string[] names = ["a", "b", "c"];
        var puts = 0;

        var runs = fleet.EndInTurnsAsync(
            Enumerable
                .Range(0, 90)
                .Select(i =>
                    fleet.SubmitAsync(
                        PlanOf(new($"{i}", Adds: names[i % 3])).Records(names[i % 3]).Locks(names[(i + 1 + (i % 2)) % 3]),
                        process: i % 2
                    )
                )
        );
        while (!runs.IsCompleted || puts == 0)
        {
            var read = await fleet.Records.GetAsync("a", cancellationToken: Token);
            var put = fleet.Records.PutAsync(
                "a",
                new Counter((read?.As<Counter>()!.Count ?? 0) + 1),
                read?.Version ?? 0,
                cancellationToken: Token
            );
            puts += await Record.ExceptionAsync(() => put) is RecordConflictException ? 0 : Math.Sign(await put);
        }

        (await runs).ShouldAllBe(run => run.Status == "completed");
        var counts = await Task.WhenAll(
            names.Select(async name => (await fleet.Records.GetAsync(name, cancellationToken: Token))!.As<Counter>()!.Count)
        );
        counts.ShouldBe([30 + puts, 30, 30]);
        (await fleet.CountAsync("lock_name"), await fleet.CountAsync("dead_letter")).ShouldBe((0, 0));
    }

    [Theory, Trait("req", "LCK-01")]
    [InlineData("a request meets a request")]
    [InlineData("a request meets a release")]
    [InlineData("a release meets a request")]
    public async Task Never_miss_each_other_when(string race)
    {
        await using var fleet = await StartAsync(onServers: true, processes: 2);
        var units = fleet.Get<IUnitOfWorkFactory>();
        var holder = PlanOf(new("holder", Waits: true)).Locks("a");
        var next = PlanOf(new("next")).Locks("a");
        Task Submit() => fleet.SubmitAsync(holder);
        Task Release() => Task.Run(() => fleet.Continue("holder"), Token);
        Task Ask() => fleet.SubmitAsync(next, process: 1);
        (Func<Task> First, Func<Task> Second) moves = race switch
        {
            "a request meets a request" => (Submit, Ask),
            "a request meets a release" => (Release, Ask),
            _ => (Ask, Release),
        };
        if (race != "a request meets a request")
            await fleet.BeginAsync(holder, "holder");
        // Without the sweep, a missed wake-up would leave the waiter waiting.
        await fleet.StopSweepsAsync();

        await using (var held = await Trees.HeldCommits.OfAsync(units, "lock_name", "TRUE"))
        {
            await moves.First();
            await held.ArrivesAsync();
            await moves.Second();
            await Trees.HeldCommits.MeetAsync(units);
        }

        if (race == "a request meets a request")
            await fleet.UntilAsync(1, "coord_v1_locks WHERE state = 'waiting'");
        fleet.Continue("holder");
        await fleet.UntilAsync(2, "run WHERE status = 'Completed'");
        fleet.Begun.Select(one => one.Id).ShouldBe(["holder", "next"]);
    }

    [Fact, Trait("req", "LCK-09")]
    public async Task Cost_no_commit_while_they_wait()
    {
        var waiters = Environment.GetEnvironmentVariable("COORDINATION_LOCK_WAITERS") is { } many
            ? int.Parse(many, System.Globalization.CultureInfo.InvariantCulture)
            : 100;
        await using var fleet = await StartAsync(onServers: true);
        var units = fleet.Get<IUnitOfWorkFactory>();
        await fleet.BeginAsync(PlanOf(new("holder", Asks: true)).Locks("a"), "holder");
        await Parallel.ForAsync(
            0,
            waiters,
            new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (i, _) => await fleet.SubmitAsync(PlanOf(new($"{i}")).Locks("a"))
        );
        await Eventually.Until(
            async () => await fleet.CountAsync("coord_v1_locks WHERE state = 'waiting'") == waiters,
            4 * Soon,
            "all to wait",
            Token
        );
        await fleet.UntilAsync(0, "outbox WHERE token IS NULL");
        await fleet.UntilAsync(1, "coord_v1_steps WHERE status = 'input-wait'");
        // A row's xmin changes with every commit that writes it, and every wake-up writes its run.
        Task<IReadOnlyList<string>> WrittenAsync() =>
            units.QueryAsync(
                new Statement(
                    "SELECT concat_ws(' ', (SELECT sum(xmin::text::bigint) FROM coordination.run), (SELECT sum(xmin::text::bigint) FROM coordination.lock_request))"
                ),
                row => row.GetString(0),
                Token
            );
        var before = await WrittenAsync();

        for (var pass = 0; pass < 4; pass++)
            await fleet.Get<Sagas.Locks.LockSweep>().SweepAsync(Token);

        await fleet.UntilAsync(0, "outbox WHERE token IS NULL");
        (await WrittenAsync()).ShouldBe(before);
        // Besides its deadline, which is days away, a waiter has no timer.
        (await fleet.CountAsync("outbox WHERE due_at < now() + interval '1 day'")).ShouldBeLessThanOrEqualTo(2);
    }
}
