using Coordination.Host.CommandLine;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests.Submissions;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class A_submission_of_a_team(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Has_the_team_s_own_key_and_labels_that_a_rerun_inherits()
    {
        var (blue, customer) = (installation.Blue.GetRequiredService<RunClient>(), $"{Guid.NewGuid()}");
        var plan = Plan.Named("keyed").Step("pay", "red-work", new { cents = "unreadable" });
        var options = new SubmitOptions { IdempotencyKey = customer, Labels = [new("customer", customer)] };

        var (run, blues) = (await installation.Shop.SubmitAsync(plan, options, Cancel), await blue.SubmitAsync(plan, options, Cancel));

        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe(RunInfo.Failed);
        (await blue.WaitAsync(blues, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe(RunInfo.Failed);
        (await installation.Shop.SubmitAsync(plan, options, Cancel)).ShouldBe(run);
        var again = (await TypeAsync("runs", "again", $"{run}", "--json")).Json.GetProperty("runId").GetGuid();
        await installation.Shop.WaitAsync(again, TeamInstallation.MaxWait, Cancel);
        (await TypeAsync("runs", "list", "--query", $"label:customer={customer} status:failed", "--json"))
            .Json.EnumerateArray()
            .Select(row => row.GetProperty("runId").GetGuid())
            .ShouldBe([run, blues, again], ignoreOrder: true);
        // Another test may have started a monitor on this database.
        var listed = await Typed.RunAsync("runs", "list", "--query", "agent:red-work", "--database", installation.Owner);
        (listed.ExitCode == ExitCode.Ok || listed.All.Contains("Start a monitor", StringComparison.Ordinal)).ShouldBeTrue(listed.All);
    }

    [Fact]
    public async Task Reads_what_a_stored_run_lacks_and_its_labels_expire()
    {
        var plan = Plan.Named("stored").Step("pay", "red-work", new TeamInstallation.Parcel(5));
        var run = await installation.Shop.SubmitAsync(plan, new() { Labels = [new("case", "stored")] }, Cancel);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Missing.ShouldBeEmpty();
        await using var owner = NpgsqlDataSource.Create(installation.Owner);

        // Every release has stored this member in the step's state.
        await owner.ReadAsync(
            $$"""
            UPDATE coordination.run SET steps = '[{"missing":["the rate","the date"],' || substr(steps, 3),
              accepted_at = accepted_at - interval '401 days' WHERE run_id = '{{run}}'
            """
        );

        (await installation.Shop.GetAsync(run, Cancel))!.Missing.ShouldBe(["pay: the rate", "pay: the date"]);
        await owner.ReadAsync($"UPDATE coordination.run SET ended_at = accepted_at WHERE run_id = '{run}'");
        await installation.Host<RunRetention>().SweepAsync(Cancel);
        (await owner.ReadAsync($"SELECT label FROM coordination.run_label WHERE run_id = '{run}'")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Of_a_large_plan_is_split_and_executed_by_another_team()
    {
        var plan = Plan.Named("large");
        for (var n = 0; n < 80; n++)
            plan = plan.Step($"pay{n}", "red-work", new TeamInstallation.Parcel(n));

        var run = await installation.Shop.SubmitAsync(plan, cancellationToken: Cancel);

        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Outputs.Count.ShouldBe(80);
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        (await owner.ReadAsync($"SELECT step_id FROM coordination.run_step WHERE run_id = '{run}'")).Count.ShouldBe(80);
        (await TypeAsync("runs", "show", $"{run}", "--json")).Json.GetProperty("steps").GetArrayLength().ShouldBe(80);
    }

    [Fact]
    public async Task Is_not_disturbed_by_a_pending_upgrade_which_only_migrate_finish_ends()
    {
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await owner.ReadAsync("INSERT INTO coordination.pending_upgrade VALUES ('split-runs')");

        (await TypeAsync("migrate", "--check")).Out.ShouldContain("run `coordination migrate --finish`");
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("small").Step("pay", "red-work", new TeamInstallation.Parcel(5)),
            cancellationToken: Cancel
        );
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe(RunInfo.Completed);
        (await TypeAsync("migrate", "--finish")).Out.ShouldContain("The upgrade is finished");
        (await TypeAsync("migrate")).Out.ShouldNotContain("--finish");
    }

    private async Task<Typed> TypeAsync(params string[] words)
    {
        var typed = await Typed.RunAsync([.. words, "--database", installation.Owner]);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        return typed;
    }
}
