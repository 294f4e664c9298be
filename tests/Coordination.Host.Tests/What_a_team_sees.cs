using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>What comes of what a team has asked for, it sees. The rest is others' business, also in work that they share.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
public sealed class What_a_team_sees(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_a_ballot_that_it_has_opened_it_sees_state_and_result_and_nothing_of_the_votes()
    {
        var id = await installation.ShopsBallots.OpenAsync(Asked("refund"), Cancel);
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await Eventually.Until(
            async () =>
                (await owner.ReadAsync($"SELECT kind FROM coordination.ballot_record WHERE ballot_id = '{id}' AND kind = 'vote'")).Count
                == 1,
            TeamInstallation.MaxWait,
            "one of three to vote",
            Cancel
        );

        var open = (await installation.ShopsBallots.GetAsync(id, Cancel)).ShouldNotBeNull();
        (open.Status, open.Question, open.Outcome, open.Option).ShouldBe(("voting", TeamInstallation.Slow, null, null));
        (open.Voters, open.Round, open.People).ShouldBe((0, 0, null));
        installation.Open(id);
        var decided = await installation.ShopsBallots.WaitAsync(id, TeamInstallation.MaxWait, Cancel);

        (decided.Outcome, decided.Option, decided.DecidedBy, decided.Voters).ShouldBe(("DECIDED", "refund", "votes", 0));
        (await installation.ShopsBallots.ListAsync(cancellationToken: Cancel)).ShouldContain(ballot => ballot.BallotId == id);
        (await installation.Blue.GetRequiredService<BallotClient>().GetAsync(id, Cancel)).ShouldBeNull();
        (await installation.Host<BallotClient>().GetAsync(id, Cancel))!.Voters.ShouldBe(3);
        await using var shop = NpgsqlDataSource.Create(installation.Logins["shop"].Database);
        await shop.ShouldRefuseAsync("SELECT line FROM coordination.coord_v1_ballot_record");
        await shop.ShouldRefuseAsync("SELECT progress FROM coordination.ballot");
    }

    [Fact]
    public async Task An_operator_sees_it_as_the_owner_of_its_types_even_before_a_worker_has_run()
    {
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await owner.ReadAsync("INSERT INTO coordination.team VALUES ('idle', 'default', 'idle-work', '', FALSE, now())");
        try
        {
            var (red, list) = (installation.NameOf("red"), await TypeAsync("agents list"));

            (await TypeAsync("agents show red-work")).Out.ShouldContain($"owner: team {red}");
            (await TypeAsync("agents show red-vote --json")).Json.GetProperty("team").GetString().ShouldBe(red);
            (await TypeAsync("agents show idle-work")).Out.ShouldContain("owner: team idle");
            list.Out.ShouldContain($"team {red}");
            list.Error.ShouldContain("No worker of idle-work is registered. It belongs to the team idle.");
            (await TypeAsync("contracts list")).Out.ShouldContain(red);
            (await TypeAsync("registry orphans --kind agent")).Out.ShouldNotContain("red-work");
        }
        finally
        {
            await owner.ReadAsync("DELETE FROM coordination.team WHERE name = 'idle'");
        }

        Task<Typed> TypeAsync(string line) => Typed.RunAsync([.. line.Split(' '), "--database", installation.Owner]);
    }

    [Fact]
    public async Task A_ballot_that_was_refused_it_sees_with_the_reason()
    {
        var id = await installation.ShopsBallots.OpenAsync(Asked("unheard-of"), Cancel);

        var refused = await installation.ShopsBallots.WaitAsync(id, TeamInstallation.MaxWait, Cancel);

        (refused.Status, refused.Outcome).ShouldBe(("refused", ReasonCode.AdmissionDenied));
        (await installation.Blue.GetRequiredService<BallotClient>().GetAsync(id, Cancel)).ShouldBeNull();
    }

    /// <summary>Each is given a large value of its own. Later red is given what blue had, and gives what blue gave.</summary>
    [Fact]
    public async Task Of_a_run_s_large_values_it_can_name_those_of_its_own_steps_alone()
    {
        var (ofRed, ofBlue) = (new string('r', 400_000), new string('b', 400_000));
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("large")
                .Step("red", "red-work", new TeamInstallation.Parcel(1, ofRed))
                .Step("blue", "blue-work", new TeamInstallation.Parcel(2, ofBlue), after: ["red"])
                .Step("again", "red-work", new TeamInstallation.Parcel(2, ofBlue), after: ["blue"])
        );
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await using var blue = NpgsqlDataSource.Create(installation.Logins["blue"].Database);
        var orders = $"SELECT convert_from(message, 'UTF8') FROM coordination.step_claim WHERE run_id = '{run}'";
        await Eventually.Until(
            async () => (await blue.ReadAsync(orders)).Count == 1,
            TeamInstallation.MaxWait,
            "blue to be at work",
            Cancel
        );

        var known = (await blue.ReadAsync(orders)).ShouldHaveSingleItem();
        var seen = new List<string>();
        foreach (var name in await owner.ReadAsync($"SELECT DISTINCT hash FROM coordination.stored_body WHERE run_id = '{run}'"))
        {
            var value =
                $"SELECT right(convert_from(string_agg(b, ''::bytea), 'UTF8'), 9) FROM coordination.read_body('{run}', '{name}') AS b";
            var text = (await blue.ReadAsync(value)).ShouldHaveSingleItem();
            seen.Add($"{text.Trim('"', '}')[..3]} {(known.Contains(name, StringComparison.Ordinal) ? "is named" : "is not")}");
        }

        seen.Distinct().ShouldBe(["bbb is named", "rrr is not"], ignoreOrder: true);
        await blue.ShouldRefuseAsync("SELECT hash FROM coordination.stored_body");
        installation.Open(run);
        var ended = await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        ended.Status.ShouldBe("completed", ended.Reason);
    }

    [Fact]
    public async Task Its_own_large_checkpoint_it_reads_again_after_a_long_loop()
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("loop").Step("red", "red-work", new TeamInstallation.Parcel(1, "loop")));

        var ended = await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        ended.Outputs["red"].GetProperty("note").GetString().ShouldBe("continued at 140000");
    }

    internal static async Task<string> LoopAsync(AgentContext context, CancellationToken cancellationToken)
    {
        var first = context.Kept("text", "");
        for (var text = first; text.Length < 140_000; )
        {
            text += await context.Read("page", text.Length, _ => Task.FromResult(Random.Shared.GetHexString(2_000)));
            await context.KeepAsync("text", text);
        }

        await context.SleepAsync(TimeSpan.FromMilliseconds(1), cancellationToken);
        return context.Attempt > 1 ? $"continued at {first.Length}" : throw new TransientFailure("The first attempt fails.");
    }

    [Fact]
    public async Task A_run_that_an_operator_has_run_again_it_sees_as_the_first()
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("stopped").Step("slow", "blue-work", new TeamInstallation.Parcel(1)));
        await Eventually.Until(
            async () => (await installation.Shop.GetAsync(run, Cancel))?.Status == "running",
            TeamInstallation.MaxWait,
            "the run to begin",
            Cancel
        );
        await installation.Shop.CancelAsync(run, "shop", cancellationToken: Cancel);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("cancelled");

        var typed = await Typed.RunAsync("runs", "again", $"{run}", "--database", installation.Owner, "--json");

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var again = typed.Json.GetProperty("runId").GetGuid();
        installation.Open(again);
        (await installation.Shop.WaitAsync(again, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        (await installation.Blue.GetRequiredService<RunClient>().GetAsync(again, Cancel)).ShouldBeNull();
    }

    /// <summary>No worker here may remove its own traces.</summary>
    [Fact]
    public async Task Its_effects_and_journals_are_removed_by_the_host_when_their_time_is_over()
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("old").Step("quick", "red-work", new TeamInstallation.Parcel(5)));
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        var traces =
            $"SELECT 'journal' FROM coordination.effect_journal WHERE run_id = '{run}' UNION SELECT 'effect' FROM coordination.effect WHERE run_id = '{run}'";
        (await owner.ReadAsync(traces)).Count.ShouldBe(2);
        // Records are never changed, but by who owns the database.
        await owner.ReadAsync(
            $"SET session_replication_role = replica; UPDATE coordination.effect_journal SET at = at - interval '401 days' WHERE run_id = '{run}'; RESET session_replication_role"
        );

        await installation.Host<RunRetention>().SweepAsync(Cancel);

        (await owner.ReadAsync(traces)).ShouldBeEmpty();
    }

    private static BallotRequest Asked(string policy) =>
        new()
        {
            Policy = policy,
            Question = TeamInstallation.Slow,
            Options = [BallotRequest.Option("refund"), BallotRequest.Option("review")],
        };
}
