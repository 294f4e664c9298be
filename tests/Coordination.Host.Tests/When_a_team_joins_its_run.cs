using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("req", "RTY-13")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_joins_its_run(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_command_line_takes_the_joined_id()
    {
        var (run, joined) = await JoinAsync();

        (await TypeAsync("runs", "show", $"{joined}", "--history")).ShouldContain("The order was delivered late.");
        (await TypeAsync("timers", "list", "--run", $"{joined}", "--json")).ShouldContain($"{run}");
        await TypeAsync("runs", "answer", $"{joined}", "pay", "pay", "true");

        (await TypeAsync("runs", "watch", $"{joined}")).ShouldContain("step-completed");
        (await TypeAsync("effects", "list", "--run", $"{joined}")).ShouldContain("pay@1");
    }

    [Fact]
    public async Task Only_that_team_cancels_the_run_by_the_joined_id()
    {
        var (run, joined) = await JoinAsync();
        var blue = installation.Blue.GetRequiredService<RunClient>();

        (await blue.GetAsync(joined, Cancel)).ShouldBeNull();
        await blue.CancelAsync(joined, "blue", cancellationToken: Cancel);
        await Eventually.Until(
            async () =>
                await installation.Host<IDeadLetters>().ListAsync(new LetterFilter { GroupId = run }, 1, Cancel)
                    is [{ Reason: ReasonCode.SenderMismatch }],
            TeamInstallation.MaxWait,
            "the refusal",
            Cancel
        );
        (await installation.Shop.GetAsync(run, Cancel))!.Status.ShouldBe("running");
        await installation.SendAsync(
            "shop",
            TeamInstallation.Message(Wire.RunsEndpoint, new CancelRun { RunId = joined, RequestedBy = "shop" }, joined)
        );

        (await installation.Shop.WaitAsync(joined, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("cancelled");
    }

    private async Task<(Guid Run, Guid Joined)> JoinAsync()
    {
        var plan = Plan.Named("asks").Step("pay", "red-work", new TeamInstallation.Parcel(5, "ask"));
        var scoped = new SubmitOptions { BusinessScope = $"order/{Guid.NewGuid()}" };
        var run = await installation.Shop.SubmitAsync(plan, scoped, Cancel);
        await Eventually.Until(
            async () => (await TypeAsync("runs", "show", $"{run}")).Contains("runs answer", StringComparison.Ordinal),
            TeamInstallation.MaxWait,
            "the question",
            Cancel
        );
        var joined = await installation.Shop.SubmitAsync(plan, scoped, Cancel);
        await Eventually.Until(
            async () => (await installation.Shop.GetAsync(joined, Cancel))?.JoinedRunId == run,
            TeamInstallation.MaxWait,
            "the join",
            Cancel
        );
        return (run, joined);
    }

    private async Task<string> TypeAsync(params string[] words)
    {
        var typed = await Typed.RunAsync([.. words, "--database", installation.Owner]);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        return typed.All;
    }
}
