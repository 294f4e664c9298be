using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Monitor.Tests.Schedules;

[Trait("needs", "servers")]
public sealed class When_two_hosts_share_schedules
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_occurrence_is_submitted_once_although_connections_die_before_their_commit()
    {
        var database = await (await TestServers.Postgres(Stop)).NewInstallationAsync(Stop);
        var broker = (await (await TestServers.Rabbit(Stop)).NewVirtualHostAsync(Stop)).ToString();
        var clock = new ManualSchedules { Now = ManualSchedules.At("2027-10-30T23:59Z") };
        await using var first = await MonitorHost.OverAsync(database, broker, clock.Install);
        await using var second = await MonitorHost.OverAsync(database, broker, clock.Install);
        MonitorHost[] hosts = [first, second];
        string[] setup =
        [
            // A repeated run id would join its run unnoticed, so every committed submission is logged. Every fifth transaction dies at its commit.
            "CREATE TABLE public.submitted (name text, at timestamptz, run_id uuid)",
            "CREATE SEQUENCE public.commits",
            """
                CREATE FUNCTION public.log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                  INSERT INTO public.submitted VALUES (NEW.name, NEW.last_run_at, NEW.last_run_id);
                  IF nextval('public.commits') % 5 = 0 THEN PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(5); END IF;
                  RETURN NULL; END $$
                """,
            "CREATE CONSTRAINT TRIGGER log AFTER UPDATE OF last_run_id ON coordination.schedule INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.log()",
        ];
        foreach (var statement in setup)
            await first.Units.ExecuteAsync(new Statement(statement), Stop);
        var plan = Plan.Named("tick").Step("one", "coder", new Job { Do = "ok" });
        var options = new ScheduleOptions
        {
            Cron = "*/30 * * * *",
            Zone = "Europe/Berlin",
            Overlap = ScheduleOverlap.Allow,
        };
        await Task.WhenAll(
            from host in hosts
            from name in (string[])["a", "b", "c", "d", "e"]
            select host.Get<ScheduleClient>().PutAsync(name, plan, options, Stop)
        );

        // Six occurrences, of which four are in the hour that the clocks repeat.
        for (var occurrence = 0; occurrence < 6; occurrence++)
        {
            clock.Now = ManualSchedules.At("2027-10-31T00:00Z").AddMinutes(30 * occurrence);
            await Eventually.Until(
                async () => (await Task.WhenAll(hosts.Select(IsIdleAsync))).All(idle => idle),
                TimeSpan.FromSeconds(60),
                "both hosts to find nothing due",
                Stop
            );
        }

        var submitted = await ReadAsync("SELECT run_id FROM public.submitted");
        (submitted.Count, submitted.Distinct().Count()).ShouldBe((30, 30));
        foreach (var run in submitted)
            (await second.Runs.WaitAsync(run, TimeSpan.FromSeconds(60), Stop)).Status.ShouldBe("completed");
        (await ReadAsync("SELECT run_id FROM coordination.run_history WHERE type IN ('accepted', 'joined')")).ShouldBe(
            submitted,
            ignoreOrder: true
        );

        Task<IReadOnlyList<Guid>> ReadAsync(string query) => first.Units.QueryAsync(new Statement(query), row => row.GetGuid(0), Stop);

        async Task<bool> IsIdleAsync(MonitorHost host)
        {
            try
            {
                return await clock.SweepOf(host).SweepAsync(Stop) == Sagas.Schedules.ScheduleSweep.Idle;
            }
            catch (System.Data.Common.DbException)
            {
                return false;
            }
        }
    }
}
