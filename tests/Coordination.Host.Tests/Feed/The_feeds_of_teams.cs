using Coordination.Client;
using Coordination.Host.Tests.Isolation;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Feed;

[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class The_feeds_of_teams(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TeamInstallation TeamInstallation => intruders.TeamInstallation;

    [Fact]
    public async Task Only_the_submitter_reads_a_feed_and_only_the_team_of_a_step_writes_its_text()
    {
        var run = await intruders.VictimAsync();
        var write = await WriteOfAsync(run);

        foreach (var team in new[] { "near", "far", "red", "desk", "shop" })
        {
            await using var program = Client(team);
            await StoreOf(program).WriteAsync([write with { Text = team }], Cancel);
        }
        await StoreOf(TeamInstallation.Blue).WriteAsync([write], Cancel);

        (await StoreOf(TeamInstallation.Blue).TextsAsync(write.Claim, write.Epoch, Cancel)).ShouldHaveSingleItem();
        foreach (var team in new[] { "near", "far", "red", "desk" })
        {
            await using var program = Client(team);
            (await StoreOf(program).ReadAsync([new FeedRequest(run, 0)], Cancel)).ShouldBe([null], team);
            (await StoreOf(program).TextsAsync(write.Claim, write.Epoch, Cancel)).ShouldBeEmpty(team);
        }
        await intruders.As("shop").ShouldRefuseAsync("SELECT text FROM coordination.feed_event");
        await intruders.ShouldCompleteAsync(run);
        (await TeamInstallation.Shop.ReadAsync(run)).TextOf().ShouldBe("blue");
    }

    [Fact]
    public async Task Only_the_submitter_reads_the_values_that_other_teams_show_in_steps_and_compensations()
    {
        var plan = Plan.Named("shows")
            .Step("paid", "red-work", new TeamInstallation.Parcel(1, "show"))
            .Compensate()
            .Step("slow", "blue-work", new TeamInstallation.Parcel(2), after: ["paid"]);
        var run = await TeamInstallation.Shop.SubmitAsync(plan, null, Cancel);
        await intruders.UntilAsync($"SELECT '' FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'slow'");

        (await TeamInstallation.Shop.GetStateAsync<int>(run, "paid", Cancel)).ShouldBe(1);
        foreach (var team in new[] { "near", "far", "red", "desk" })
        {
            await using var program = Client(team);
            (await program.GetRequiredService<RunClient>().GetStateJsonAsync(run, "paid", Cancel)).ShouldBeNull(team);
        }
        await TeamInstallation.Shop.CancelAsync(run, "ana", cancellationToken: Cancel);
        await TeamInstallation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        (await TeamInstallation.Shop.GetStateAsync<int>(run, "paid", Cancel)).ShouldBe(-1, "the compensation's value");
    }

    [Fact]
    public async Task A_write_that_is_malformed_or_too_long_is_ignored()
    {
        var run = await intruders.VictimAsync();
        var write = await WriteOfAsync(run);

        await StoreOf(TeamInstallation.Blue)
            .WriteAsync(
                [
                    write with
                    {
                        Type = "ended",
                    },
                    write with
                    {
                        Number = 2,
                        Name = null,
                    },
                    write with
                    {
                        Number = 3,
                        Text = null,
                    },
                    write with
                    {
                        Number = 4,
                        Name = new string('n', 101),
                    },
                    write with
                    {
                        Number = 5,
                        Text = new string('x', 262_145),
                    },
                ],
                Cancel
            );

        await intruders.ShouldCompleteAsync(run);
        (await TeamInstallation.Shop.ReadAsync(run))
            .Select(one => one.Kind)
            .Distinct()
            .ShouldBe([FeedEventKind.Run, FeedEventKind.Step, FeedEventKind.End]);
    }

    [Fact]
    public async Task Only_a_team_for_people_reads_the_questions_of_its_runs()
    {
        await using var program = Client("desk");
        var (desk, plan) = (
            program.GetRequiredService<RunClient>(),
            Plan.Named("asks").Step("one", "red-work", new TeamInstallation.Parcel(1, "ask"))
        );
        var (own, shops) = (await desk.SubmitAsync(plan, null, Cancel), await TeamInstallation.Shop.SubmitAsync(plan, null, Cancel));

        (await desk.ReadUntilAsync(own, FeedEventKind.Question))[^1].Text.ShouldBe(TeamInstallation.Question);
        await TeamInstallation.Shop.ReadAsync(shops, until: one => one.Status == "input-wait");
        await desk.AnswerAsync(own, "one", "pay", true, "ana", Cancel);
        await desk.AnswerAsync(shops, "one", "pay", true, "ana", Cancel);

        (await TeamInstallation.Shop.ReadAsync(shops)).ShouldAllBe(one => one.Text == null);
    }

    private async Task<FeedWrite> WriteOfAsync(Guid run)
    {
        var claim = $"FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'slow' AND owner IS NOT NULL";
        await intruders.UntilAsync($"SELECT '' {claim}");
        var parts = (await intruders.Owner.ReadAsync($"SELECT id || ' ' || epoch {claim}"))[0].Split(' ');
        return new FeedWrite(
            Guid.Parse(parts[0]),
            long.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture),
            1,
            TextTypes.Text,
            "text",
            "blue"
        );
    }

    private ServiceProvider Client(string team) =>
        new ServiceCollection().AddCoordinationClient(TeamInstallation.Logins[team].Database).BuildServiceProvider();

    private static FeedStore StoreOf(IServiceProvider program) => FeedStore.Of(program.GetRequiredService<IUnitOfWorkFactory>());
}
