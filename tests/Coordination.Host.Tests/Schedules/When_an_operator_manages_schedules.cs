using System.Data.Common;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Schedules;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_an_operator_manages_schedules(TeamInstallation installation)
{
    private const string PlanJson =
        """{ "name": "fees", "steps": [{ "id": "one", "agentType": "red-work", "input": { "cents": 1, "note": "" } }] }""";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_schedule_is_added_paused_run_resumed_and_deleted_with_an_audit_trail()
    {
        string[] add =
        [
            "schedules",
            "add",
            "yearly",
            "-",
            "--cron",
            "30 2 1 7 *",
            "--zone",
            "Europe/Berlin",
            "--budget",
            "2",
            "--priority",
            "low",
            "--deadline",
            "2h",
        ];
        (await DoAsync(add)).Out.Split("-07-01 02:30 +02:00\n").Length.ShouldBe(6);
        await DoAsync("schedules", "pause", "yearly", "--note", "audit");
        var again = await DoAsync(add);
        (again.Error.Contains("is unchanged"), again.Out.Contains("the schedule is paused")).ShouldBe((true, true));

        var run = Guid.Parse((await DoAsync("schedules", "run", "yearly")).Out);
        (await installation.Host<RunClient>().WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        (await DoAsync("runs", "show", $"{run}")).Out.ShouldContain("priority     low");
        (await DoAsync("schedules", "list", "--prefix", "year")).Out.ShouldContain(
            "default\tyearly\t30 2 1 7 *\tEurope/Berlin\tpaused\tcompleted\t0\t0"
        );
        (await DoAsync("schedules", "resume", "yearly", "--json"))
            .Json.GetProperty("plan")
            .GetProperty("budget")
            .GetProperty("usd")
            .GetInt32()
            .ShouldBe(2);
        await DoAsync("schedules", "delete", "yearly");

        (await TypeAsync(installation.Owner, "schedules", "show", "yearly")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await DoAsync("audit", "list")).Out.ShouldContain("schedule.pause\tschedule yearly of tenant default\tdone\taudit");
    }

    [Theory]
    [InlineData("schedules add a - --cron @reboot", "The cron expression '@reboot' is invalid: the macros are")]
    [InlineData("schedules add a - --cron @daily --zone Berlin", "The time zone 'Berlin' is unknown.")]
    [InlineData("schedules add a - --cron @daily --catch-up 5", "--catch-up: '5' is not a duration.")]
    [InlineData("schedules add a - --cron @daily --deadline 31d", "The deadline must be from 1 minute to 30 days")]
    [InlineData("schedules pause a?", "'a?' is not a valid schedule name.")]
    [InlineData("submit - --start-at 2027-03-01T09:00", "is neither a time with an offset")]
    [InlineData("submit - --start-at 9999-03-01T09:00Z", "more than 365 days ahead")]
    public async Task A_mistake_is_refused_with_its_cause(string line, string cause)
    {
        var typed = await TypeAsync(installation.Owner, line.Split(' '));

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(cause);
    }

    [Fact, Trait("kind", "security")]
    public async Task A_team_is_refused_schedules_but_submits_sees_and_cancels_a_run_with_a_start_time()
    {
        var (schedules, runs) = (installation.Blue.GetRequiredService<ScheduleClient>(), installation.Blue.GetRequiredService<RunClient>());
        var (plan, login) = (
            Plan.Named("later").Step("one", "red-work", new TeamInstallation.Parcel(1)),
            installation.Logins["blue"].Database
        );
        (await Should.ThrowAsync<DbException>(() => AddAsync(schedules, plan))).Message.ShouldContain("belongs to a team");
        (await Should.ThrowAsync<DbException>(() => schedules.ListAsync(cancellationToken: Cancel))).Message.ShouldContain(
            "belongs to a team"
        );
        (await TypeAsync(login, "schedules", "run", "nightly")).Error.ShouldContain("belongs to a team");

        var typed = await TypeAsync(login, "submit", "-", "--start-at", "2d");
        var id = Guid.Parse(typed.Out);
        await Testing.Eventually.Until(
            async () => await runs.GetAsync(id, Cancel) is not null,
            TeamInstallation.MaxWait,
            "the run",
            Cancel
        );
        (await DoAsync("runs", "show", $"{id}")).Out.ShouldContain("pending (start-time)");
        await runs.CancelAsync(id, "blue", cancellationToken: Cancel);

        (await runs.WaitAsync(id, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("cancelled");
        (
            await runs.WaitAsync(await LaterAsync(runs, plan, TimeProvider.System.GetUtcNow()), TeamInstallation.MaxWait, Cancel)
        ).Status.ShouldBe("completed");
    }

    [Theory]
    [InlineData(364, "running")]
    [InlineData(366, "rejected")]
    public async Task A_start_time_is_checked_and_kept_when_it_arrives_over_AMQP(int days, string status)
    {
        var (id, runs) = (Guid.CreateVersion7(), installation.Host<RunClient>());
        var submission = new SubmitRun
        {
            RunId = id,
            Requester = "python",
            Plan = Plan.Named("later").Step("one", "red-work", new TeamInstallation.Parcel(1)),
            StartAtUnixMs = TimeProvider.System.GetUtcNow().AddDays(days).ToUnixTimeMilliseconds(),
        };

        await installation.SendAsync("blue", TeamInstallation.Message(Wire.RunsEndpoint, submission, id));

        await Testing.Eventually.Until(
            async () => await runs.GetAsync(id, Cancel) is not null,
            TeamInstallation.MaxWait,
            "the verdict",
            Cancel
        );
        (await runs.GetAsync(id, Cancel))!.Status.ShouldBe(status);
    }

    // The manual's code.
    private static async Task AddAsync(ScheduleClient schedules, RunPlan plan)
    {
        await schedules.PutAsync("nightly", plan, new ScheduleOptions { Cron = "30 2 * * *", Zone = "Europe/Berlin" });
    }

    private static async Task<Guid> LaterAsync(RunClient runs, RunPlan plan, DateTimeOffset dueDate)
    {
        var id = await runs.SubmitAsync(plan, new SubmitOptions { StartAt = dueDate });
        return id;
    }

    private static Task<Typed> TypeAsync(string database, params string[] words) =>
        Typed.RunAsync([], [.. words, "--database", database], PlanJson, cancellationToken: Cancel);

    private async Task<Typed> DoAsync(params string[] words)
    {
        var typed = await TypeAsync(installation.Owner, words);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        return typed;
    }
}
