using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Schedules;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.Logging.Abstractions;
using static Coordination.Monitor.Tests.Schedules.ManualSchedules;

namespace Coordination.Monitor.Tests.Schedules;

/// <summary>One host for all tests of a class, which run one after another.</summary>
public abstract class ScheduleHost(bool postgres) : IAsyncLifetime
{
    internal ManualSchedules Clock { get; } = new();
    internal MonitorHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Host = await (
            postgres
                ? MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, Clock.Install)
                : MonitorHost.EmbeddedAsync(Clock.Install)
        );

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    public sealed class OnSQLite() : ScheduleHost(postgres: false);

    public sealed class OnPostgreSQL() : ScheduleHost(postgres: true);
}

/// <summary>Schedules on a fake clock, and start times, on both databases.</summary>
public abstract class When_a_schedule_is_due(ScheduleHost fixture) : IAsyncLifetime
{
    private const string All = "operator,of:*";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly RunPlan Report = Plan.Named("report").Step("write", "coder", new Job { Do = "ok", Says = "{scheduledAt}" });
    private static readonly RunPlan Endless = Plan.Named("endless").Step("write", "coder", new Job { Do = "wait" });
    private static readonly ScheduleOptions Hourly = new() { Cron = "@hourly", Overlap = ScheduleOverlap.Allow };
    private static readonly DateTimeOffset Noon = At("2027-01-04T12:00Z");
    private readonly MonitorHost host = fixture.Host;
    private readonly ManualSchedules clock = fixture.Clock;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private ScheduleClient Schedules => host.Get<ScheduleClient>();

    public ValueTask InitializeAsync()
    {
        clock.Now = Noon.AddMinutes(-1);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var schedule in await Schedules.ListAsync(cancellationToken: Stop))
            await Schedules.DeleteAsync(schedule.Name, schedule.Tenant, Stop);
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("spring", "2027-03-27T00:00Z", "2027-03-27T02:30:00+01:00 2027-03-28T03:00:00+02:00 2027-03-29T02:30:00+02:00")]
    [InlineData("autumn", "2027-10-30T00:00Z", "2027-10-30T02:30:00+02:00 2027-10-31T02:30:00+02:00 2027-11-01T02:30:00+01:00")]
    public async Task A_nightly_run_starts_once_a_night_across_a_daylight_saving_change(string name, string from, string expected)
    {
        clock.Now = At(from);
        await Schedules.PutAsync(name, Report, Hourly with { Cron = "30 2 * * *", Zone = "Europe/Berlin" }, Stop);
        var runs = new List<Guid?>();

        for (var time = At(from); time < At(from).AddHours(60); time = time.AddMinutes(30))
        {
            await PassAsync(time);
            runs.Add((await GetAsync(name)).LastRun?.RunId);
        }

        string.Join(' ', await Task.WhenAll(runs.OfType<Guid>().Distinct().Select(SaidAsync))).ShouldBe(expected);
        (await GetAsync(name)).Missed.ShouldBe(0);
    }

    [Fact]
    public async Task After_an_outage_the_loop_starts_the_latest_occurrence_although_the_application_puts_the_schedule_again()
    {
        await Schedules.PutAsync("outage", Report, Hourly, Stop);
        clock.Now = Noon.AddHours(5).AddMinutes(10);

        (await Schedules.PutAsync("outage", Report, Hourly, Stop)).NextTimes[0].ShouldBe(Noon);
        var schedule = await UntilAsync("outage", one => one.LastRun is not null, () => clock.Timers.Advance(ScheduleSweep.Idle));

        (schedule.Missed, await SaidAsync(schedule.LastRun!.RunId)).ShouldBe((5, "2027-01-04T17:00:00+00:00"));
    }

    [Fact]
    public async Task A_paused_schedule_stays_paused_when_it_is_put_and_catches_up_nothing()
    {
        await Schedules.PutAsync("paused", Report, Hourly, Stop);
        await Schedules.PauseAsync("paused", cancellationToken: Stop);

        (await Schedules.PutAsync("paused", Report, Hourly, Stop)).IsPaused.ShouldBeTrue();
        (await Schedules.PutAsync("paused", Report, Hourly with { Cron = "0,30 * * * *" }, Stop)).NextTimes.ShouldBeEmpty();
        await PassAsync(Noon.AddMinutes(10));
        await Schedules.ResumeAsync("paused", cancellationToken: Stop);
        await PassAsync(Noon.AddMinutes(11));

        var schedule = await GetAsync("paused");
        (schedule.LastRun, schedule.Missed, schedule.NextTimes[0]).ShouldBe((null, 0, Noon.AddMinutes(30)));
    }

    [Fact]
    public async Task Occurrences_are_skipped_and_counted_until_the_earlier_run_has_ended()
    {
        await Schedules.PutAsync("slow", Endless, new() { Cron = "@hourly" }, Stop);
        await PassAsync(Noon);
        var first = (await UntilAsync("slow", one => one.LastRun!.Status == "running")).LastRun!.RunId;

        await PassAsync(Noon.AddHours(1));
        (await GetAsync("slow")).Skipped.ShouldBe(1);
        (
            await Should.ThrowAsync<InvalidOperationException>(() => Schedules.RunNowAsync("slow", cancellationToken: Stop))
        ).Message.ShouldContain($"{first}");

        // The submission of an occurrence that was handled while the first run was still in transit.
        var scope = await host.Units.QueryAsync(
            new Statement($"SELECT business_scope FROM {Table("run")} WHERE run_id = @run", ("run", first, ColumnKind.Uuid)),
            row => row.GetString(0),
            Stop
        );
        await host.Runs.SubmitAsync(Endless, new() { Requester = "schedule/slow", BusinessScope = scope[0] }, Stop);
        await UntilAsync("slow", one => one.Skipped == 2);

        await host.Runs.CancelAsync(first, "test", force: true, cancellationToken: Stop);
        await host.Runs.WaitAsync(first, MaxWait, Stop);
        await Schedules.PutAsync("slow", Report, new() { Cron = "@hourly" }, Stop);
        await PassAsync(Noon.AddHours(2));
        (await SaidAsync((await GetAsync("slow")).LastRun!.RunId)).ShouldBe("2027-01-04T14:00:00+00:00");
    }

    [Fact]
    public async Task An_occurrence_is_not_repeated_after_retention_a_step_back_of_the_clock_and_a_delete_and_add()
    {
        var options = new ScheduleOptions { Cron = "@hourly" };
        await Schedules.PutAsync("again", Report, options, Stop);
        await PassAsync(Noon);
        var first = (await GetAsync("again")).LastRun!.RunId;
        await SaidAsync(first);
        foreach (var table in (string[])["run_history", "run"])
            await host.Units.ExecuteAsync(
                new Statement($"DELETE FROM {Table(table)} WHERE run_id = @run", ("run", first, ColumnKind.Uuid)),
                Stop
            );

        await PassAsync(Noon.AddMinutes(-5));
        (await Schedules.DeleteAsync("again", cancellationToken: Stop)).ShouldBeTrue();
        (await Schedules.GetAsync("again", cancellationToken: Stop)).ShouldBeNull();
        await Schedules.PutAsync("again", Report, options, Stop);
        await PassAsync(Noon);

        (await GetAsync("again")).LastRun.ShouldBeNull();
        await PassAsync(Noon.AddHours(1));
        (await SaidAsync((await GetAsync("again")).LastRun!.RunId)).ShouldBe("2027-01-04T13:00:00+00:00");
    }

    [Fact]
    public async Task A_schedule_whose_zone_the_host_lacks_shows_the_cause_and_neither_blocks_others_nor_spins()
    {
        var sweep = NewSweep();
        (await sweep.SweepAsync(Stop)).ShouldBe(TimeSpan.FromSeconds(15));
        await Schedules.PutAsync("broken", Report, Hourly, Stop);
        await Schedules.PutAsync("sound", Report, Hourly with { Cron = "1 * * * *" }, Stop);
        await SetZoneAsync("Europe/Atlantis");
        clock.Now = Noon.AddSeconds(-2);
        (await sweep.SweepAsync(Stop)).ShouldBe(TimeSpan.FromSeconds(2));

        await PassAsync(Noon.AddMinutes(1), sweep);

        (await sweep.SweepAsync(Stop)).ShouldBe(ScheduleSweep.Idle);
        (await GetAsync("broken")).Error.ShouldStartWith("The time zone 'Europe/Atlantis' is unknown.");
        (await GetAsync("sound")).LastRun.ShouldNotBeNull();

        // Another host has the zone.
        await SetZoneAsync("UTC");
        await PassAsync(clock.Now);
        var mended = await GetAsync("broken");
        (mended.Error, mended.LastRun?.ScheduledAt).ShouldBe((null, Noon));

        Task SetZoneAsync(string zone) =>
            host.Units.ExecuteAsync(new Statement($"UPDATE {Table("schedule")} SET zone = '{zone}' WHERE name = 'broken'"), Stop);
    }

    [Fact]
    public async Task A_schedule_whose_transaction_times_out_does_not_hold_back_later_ones()
    {
        await Schedules.PutAsync("timed-out", Report, Hourly, Stop);
        await Schedules.PutAsync("following", Report, Hourly with { Cron = "1 * * * *" }, Stop);
        clock.Now = Noon.AddMinutes(1);
        var store = new ScheduleStore(host.Units, host.Get<EnvelopeFactory>(), new TimesOutOnce(clock));
        using var sweep = new ScheduleSweep(host.Units, store, clock, clock.Timers, NullLogger<ScheduleSweep>.Instance);

        await sweep.SweepAsync(Stop);

        (await GetAsync("following")).LastRun.ShouldNotBeNull();
        await sweep.SweepAsync(Stop);
        (await GetAsync("timed-out")).LastRun.ShouldNotBeNull();
    }

    [Fact]
    public async Task The_API_shows_a_rejection_and_lets_only_operators_of_the_tenant_act_with_an_audit_entry()
    {
        var invalid = Plan.Named("typo").Step("write", "codr", new Job { Do = "ok", Says = "secret" });
        await Schedules.PutAsync("reports/a", invalid, Hourly with { Tenant = "red" }, Stop);
        await Schedules.PutAsync("reports/b", Report, Hourly with { Zone = "Europe/Berlin" }, Stop);
        var red = new
        {
            tenant = "red",
            name = "reports/a",
            reason = "test",
        };

        foreach (var act in (string[])["pause", "run", "resume", "delete"])
        {
            (await PostAsync(act, red, "viewer,of:*")).ShouldBe(403);
            (await PostAsync(act, red, "operator,of:default")).ShouldBe(404);
            (await PostAsync(act, red with { name = "none" })).ShouldBe(404);
            (await PostAsync(act, red with { name = "a\0" })).ShouldBe(400);
        }
        (await PostAsync("pause", red, "operator,of:red")).ShouldBe(200);
        (await PostAsync("run", red)).ShouldBe(200);
        (
            await PostAsync(
                "times",
                new
                {
                    red.tenant,
                    red.name,
                    red.reason,
                    cron = "0 0 30 2 *",
                    zone = "UTC",
                }
            )
        ).ShouldBe(400);
        (
            await PostAsync(
                "times",
                new
                {
                    red.tenant,
                    red.name,
                    red.reason,
                    cron = "@daily",
                    zone = "UTC",
                }
            )
        ).ShouldBe(200);

        var page = await host.UntilAsync("schedules", list => list.ToString().Contains("rejected"), "viewer,of:red");
        Rows(page).ShouldHaveSingleItem().GetProperty("lastRun").GetProperty("detail").GetString()!.ShouldContain("codr");
        page.ToString().ShouldNotContain("secret");
        page = await host.GetAsync("schedules?limit=1", All);
        Rows(page)[0].GetProperty("nextTimes")[0].GetDateTimeOffset().ShouldBe(Noon);
        Rows(await host.GetAsync($"schedules?after={page.GetProperty("next")}", All))
            .Single()
            .GetProperty("cron")
            .GetString()
            .ShouldBe("@daily");
        (await PostAsync("resume", red)).ShouldBe(200);
        (await PostAsync("delete", red)).ShouldBe(200);
        Rows(await host.GetAsync("audit", All))
            .Where(row => row.GetProperty("outcome").GetString() == "done")
            .Select(row => row.GetProperty("kind").GetString())
            .ShouldBe(["schedule.delete", "schedule.resume", "schedule.put", "schedule.run", "schedule.pause"]);
    }

    [Fact]
    public async Task A_run_with_a_start_time_is_listed_holds_no_lock_and_starts_when_its_timer_fires()
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().AddDays(364).ToUnixTimeSeconds());
        var plan = Report with { Locks = ["ledger"], DeadlineMs = 600_000 };
        var later = await host.Runs.SubmitAsync(plan, new() { StartAt = start }, Stop);
        var row = Rows(await host.UntilAsync("runs?q=waits:start-time", page => Rows(page).Count == 1, All))[0];

        row.GetProperty("waitsFor").GetString().ShouldBe($"the run's start at {start:u}");
        row.GetProperty("deadlineAt").GetDateTimeOffset().ShouldBe(start.AddMinutes(10));
        (await host.GetAsync($"runs/{later}", All))
            .GetProperty("story")
            .GetString()
            .ShouldEndWith($"'write' waits for the run's start at {start:u}.");
        var reads = host.Get<Reads>();
        var facts = (await new StuckReads(reads).OfAsync(await new ProjectionReads(reads).SourcesAsync([later], Stop), Stop))[0];
        StuckRun.Of(facts with { Now = facts.Now.AddDays(1) }).Reason.ShouldBeNull();

        var soon = TimeProvider.System.GetUtcNow().AddMilliseconds(500);
        await SaidAsync(await host.Runs.SubmitAsync(plan, new() { StartAt = soon }, Stop));
        TimeProvider.System.GetUtcNow().ShouldBeGreaterThan(soon.AddMilliseconds(-50));

        await host.Runs.CancelAsync(later, "test", cancellationToken: Stop);
        (await host.Runs.WaitAsync(later, MaxWait, Stop)).Status.ShouldBe("cancelled");
        (
            await Should.ThrowAsync<ArgumentException>(() => host.Runs.SubmitAsync(plan, new() { StartAt = start.AddDays(2) }, Stop))
        ).Message.ShouldContain("more than 365 days ahead");
    }

    private string Table(string name) => host.Units.Dialect.Table(name);

    private ScheduleSweep NewSweep() => clock.SweepOf(host);

    private async Task PassAsync(DateTimeOffset now, ScheduleSweep? sweep = null)
    {
        clock.Now = now;
        await (sweep ?? NewSweep()).SweepAsync(Stop);
    }

    private async Task<ScheduleInfo> GetAsync(string name) => (await Schedules.GetAsync(name, cancellationToken: Stop))!;

    private async Task<ScheduleInfo> UntilAsync(string name, Func<ScheduleInfo, bool> reached, Action? before = null)
    {
        ScheduleInfo schedule = null!;
        await Eventually.Until(
            async () =>
            {
                before?.Invoke();
                return reached(schedule = await GetAsync(name));
            },
            MaxWait,
            $"schedule {name}",
            Stop
        );
        return schedule;
    }

    private async Task<string?> SaidAsync(Guid run) =>
        (await host.Runs.WaitAsync(run, MaxWait, Stop)).Outputs["write"].GetProperty("said").GetString();

    private async Task<int> PostAsync(string act, object body, string roles = All)
    {
        using var request = MonitorHost.Request($"schedules/{act}", roles);
        (request.Method, request.Content) = (HttpMethod.Post, JsonContent.Create(body));
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await host.Http.SendAsync(request, Stop);
        return (int)response.StatusCode;
    }

    private static List<JsonElement> Rows(JsonElement page) => [.. page.GetProperty("rows").EnumerateArray()];
}

public sealed class When_a_schedule_is_due_on_SQLite(ScheduleHost.OnSQLite host)
    : When_a_schedule_is_due(host),
        IClassFixture<ScheduleHost.OnSQLite>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_schedule_is_due_on_PostgreSQL(ScheduleHost.OnPostgreSQL host)
    : When_a_schedule_is_due(host),
        IClassFixture<ScheduleHost.OnPostgreSQL>;
