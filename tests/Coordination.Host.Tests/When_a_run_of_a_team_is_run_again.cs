using System.Text;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("req", "TRC-07")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_run_of_a_team_is_run_again(TeamInstallation installation) : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(file);

    [Fact]
    public async Task The_command_names_the_effects_takes_a_corrected_output_and_links_both_runs()
    {
        var run = await CompletedAsync(installation.Shop);
        await File.WriteAllTextAsync(file, "{\r\n  \"cents\": 7\r\n}\r\n", Encoding.UTF8, Cancel);
        string[] again = ["runs", "again", $"{run}", "--from", "pay", "--output", $"quote={file}", "--database", installation.Owner];

        var (preview, refused) = (await Typed.RunAsync([.. again, "--dry-run"]), await Typed.RunAsync(again));
        await File.WriteAllTextAsync(file, await File.ReadAllTextAsync(file, Cancel), Encoding.Unicode, Cancel);
        var confirmed = await Typed.RunAsync([.. again, "--force", "--json"]);

        preview.All.Trim().ShouldBe("Reused: quote (corrected). Executed: pay. May be done twice: pay@1 (step pay).");
        (refused.ExitCode, refused.Error.Contains("pay@1 (step pay)", StringComparison.Ordinal)).ShouldBe((ExitCode.Failed, true));
        var rerun = confirmed.Json.GetProperty("runId").GetGuid();
        (await installation.Shop.WaitAsync(rerun, TeamInstallation.MaxWait, Cancel))
            .Outputs["pay"]
            .GetProperty("cents")
            .GetInt32()
            .ShouldBe(7);
        (await ShowAsync(run)).ShouldContain($"run again as run {rerun} (completed), from step pay, by ");
        (await ShowAsync(rerun)).ShouldContain($"rerun of     run {run} (completed), from step pay");
        (await ShowAsync(rerun)).ShouldContain("reused       quote (corrected)");
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("{\"cents\": 7,}", "is not JSON: line 1")]
    [InlineData("7\0", "UTF-16 without a byte order mark")]
    [InlineData("{\"cents\": 7, \"cents\": 8}", "cents")]
    public async Task An_output_file_that_cannot_be_used_is_refused_with_the_cause(string text, string cause)
    {
        await File.WriteAllTextAsync(file, text, Cancel);
        var run = await CompletedAsync(installation.Shop);

        var typed = await Typed.RunAsync(
            "runs",
            "again",
            $"{run}",
            "--from",
            "pay",
            "--output",
            $"quote={file}",
            "--database",
            installation.Owner
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(cause);
    }

    [Fact]
    public async Task A_team_reuses_steps_of_other_teams_but_does_not_correct_them()
    {
        var run = await CompletedAsync(installation.Shop);
        var correction = new Dictionary<string, object?>(StringComparer.Ordinal) { ["quote"] = new TeamInstallation.Parcel(7) };

        var unconfirmed = await AgainAsync(installation.Shop, run, new());
        var corrected = await AgainAsync(installation.Shop, run, new() { AllowRepeatedEffects = true, Outputs = correction });
        var reused = await AgainAsync(installation.Shop, run, new() { AllowRepeatedEffects = true });

        unconfirmed.Problems.ToString()!.ShouldContain("twice: the effects of step pay.");
        corrected.Problems.ToString()!.ShouldContain("does not belong to team");
        reused.Outputs["pay"].GetProperty("cents").GetInt32().ShouldBe(5);
    }

    [Fact]
    public async Task A_team_corrects_its_own_step_and_a_step_that_needs_a_ballot_gets_a_new_one()
    {
        var red = (await installation.StartAsync("red", _ => { })).Services.GetRequiredService<RunClient>();
        var decision = new DecisionPlan
        {
            Policy = "refund",
            Question = "Pay it back?",
            Allow = "refund",
            Others = ["review", "refuse"],
        };
        var run = await CompletedAsync(red, decision);
        var correction = new Dictionary<string, object?>(StringComparer.Ordinal) { ["quote"] = new TeamInstallation.Parcel(7) };

        var rerun = await AgainAsync(red, run, new() { AllowRepeatedEffects = true, Outputs = correction });

        rerun.Outputs["pay"].GetProperty("cents").GetInt32().ShouldBe(7);
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        (
            await owner.ReadAsync(
                $"SELECT '' FROM coordination.coord_v1_history WHERE run_id = '{rerun.RunId}' AND event = 'ballot-decided'"
            )
        ).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task To_a_team_that_did_not_submit_it_the_run_does_not_exist()
    {
        var (run, id) = (await CompletedAsync(installation.Shop), Guid.CreateVersion7());
        var blue = installation.Blue.GetRequiredService<RunClient>();
        var request = new SubmitRerun
        {
            RunId = id,
            SourceRunId = run,
            FromStep = "pay",
            RequestedBy = "blue",
            AllowRepeatedEffects = true,
        };

        await Should.ThrowAsync<ArgumentException>(() => blue.RunAgainAsync(run, "pay", cancellationToken: Cancel));
        await installation.SendAsync("blue", TeamInstallation.Message(Wire.RunsEndpoint, request, id));

        (await blue.WaitAsync(id, TeamInstallation.MaxWait, Cancel)).Problems.ToString()!.ShouldContain($"There is no run {run}.");
    }

    private static async Task<Guid> CompletedAsync(RunClient runs, DecisionPlan? decision = null)
    {
        var cents = new Dictionary<string, string>(StringComparer.Ordinal) { ["cents"] = "quote#/cents" };
        var plan = Plan.Named("quoted")
            .Step("quote", "red-work", new TeamInstallation.Parcel(5))
            .Step("pay", "red-work", new { note = "" }, inputFrom: cents, decision: decision);
        var run = await runs.WaitAsync(await runs.SubmitAsync(plan, cancellationToken: Cancel), TeamInstallation.MaxWait, Cancel);
        run.Status.ShouldBe("completed", $"{run.Detail}{run.Problems}");
        return run.RunId;
    }

    private static async Task<RunInfo> AgainAsync(RunClient runs, Guid run, RunAgainOptions options) =>
        await runs.WaitAsync(await runs.RunAgainAsync(run, "pay", options, Cancel), TeamInstallation.MaxWait, Cancel);

    private async Task<string> ShowAsync(Guid run) =>
        (await Typed.RunAsync("runs", "show", $"{run}", "--database", installation.Owner)).All;
}
