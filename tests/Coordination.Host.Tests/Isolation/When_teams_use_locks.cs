using Coordination.Client;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Entry = Coordination.Host.Tests.Isolation.LockingTeams.Entry;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Every program has its team's own broker user and database role.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class When_teams_use_locks(Intruders intruders, LockingTeams teams) : IClassFixture<LockingTeams>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("req", "LCK-02"), Trait("req", "STA-01")]
    public async Task Their_workers_change_one_record_in_turn_with_rising_tokens()
    {
        var entry = new Entry("account/1", Counts: true);

        var run = await teams.RunAsync(
            "ash",
            Plan.Named("count")
                .Step("first", "ash", entry)
                .Records("{/name}")
                .Locks("ash/1")
                .Step("second", "fir", entry, after: ["first"])
                .Records("{/name}")
        );

        run.Status.ShouldBe("completed", run.Detail);
        teams.Tokens[(run.RunId, "second")].ShouldNotBeNull().ShouldBeGreaterThan(teams.Tokens[(run.RunId, "first")].ShouldNotBeNull());
        (await teams.Records("fir").HistoryAsync(entry.Name, cancellationToken: Cancel))
            .Select(version => (version.StepId, version.Value.GetInt32()))
            .ShouldBe([("second", 2), ("first", 1)]);
    }

    [Theory]
    [InlineData("fir/2", "ash")]
    [InlineData("ash/2", "fir")]
    public async Task A_run_is_rejected_for_a_name_that_the_submitter_or_the_agents_team_lacks(string name, string lacking)
    {
        var run = await teams.RunAsync("ash", Plan.Named("known").Step("one", "fir", new Entry(name)).Locks("{/name}"));

        (run.Status, run.Reason).ShouldBe(("rejected", ReasonCode.AdmissionDenied));
        run.Problems!.Value[0].GetProperty("message").GetString()!.ShouldStartWith(Refusal(lacking, name));
    }

    [Theory]
    [InlineData("fir/3", "ash")]
    [InlineData("ash/3", "fir")]
    public async Task A_step_fails_unstarted_if_an_earlier_output_gives_it_such_a_name(string name, string lacking)
    {
        var run = await teams.RunAsync(
            "ash",
            Plan.Named("found")
                .Step("find", "ash", new Entry(name))
                .Step("use", "fir", inputFrom: new Dictionary<string, string> { ["name"] = "find#/name" })
                .Records("{/name}")
        );

        (run.FailedStep, run.Reason).ShouldBe(("use", ReasonCode.AdmissionDenied));
        run.Detail!.ShouldContain(Refusal(lacking, name));
        teams.Tokens.ShouldNotContainKey((run.RunId, "use"));
    }

    [Fact]
    public async Task A_team_without_prefixes_cannot_lock_a_run()
    {
        var shop = intruders.TeamInstallation.Shop;

        var id = await shop.SubmitAsync(Plan.Named("whole").RunLocks("account/4").Step("one", "ash", new Entry("")), null, Cancel);

        (await shop.WaitAsync(id, TeamInstallation.MaxWait, Cancel)).Reason.ShouldBe(ReasonCode.AdmissionDenied);
    }

    [Fact]
    [Trait("req", "STA-01")]
    public async Task A_program_reads_and_writes_only_the_records_of_its_prefixes_and_its_tenant()
    {
        var (ash, fir) = (teams.Records("ash"), teams.Records("fir"));

        await ash.PutAsync("ash/5", "secret", ifVersion: 0, cancellationToken: Cancel);

        Func<Task>[] refused =
        [
            () => fir.GetAsync("ash/5", cancellationToken: Cancel),
            () => fir.PutAsync("ash/5", "forged", ifVersion: 1, cancellationToken: Cancel),
            () => ash.GetAsync("ash/5", "acme", Cancel),
            () => ash.PutAsync("ash/5", "forged", ifVersion: 0, "acme", Cancel),
        ];
        foreach (var call in refused)
            (await Should.ThrowAsync<InvalidOperationException>(call)).Message.ShouldStartWith(ReasonCode.AdmissionDenied);
        (await ash.HistoryAsync("ash/5", cancellationToken: Cancel))
            .ShouldHaveSingleItem()
            .WrittenBy.ShouldStartWith(intruders.TeamInstallation.Logins["ash"].Name);
    }

    [Fact]
    public async Task A_team_of_another_tenant_has_its_own_records_of_the_same_name()
    {
        await intruders.TeamInstallation.AddAsync("yew", "--tenant", "acme", "--locks", "*");
        var yew = (await intruders.TeamInstallation.StartAsync("yew", _ => { })).Services.GetRequiredService<RecordClient>();
        await teams.Records("ash").PutAsync("account/6", "ours", ifVersion: 0, cancellationToken: Cancel);

        await yew.PutAsync("account/6", "theirs", ifVersion: 0, cancellationToken: Cancel);

        (await yew.GetAsync("account/6", cancellationToken: Cancel))!.Value.GetString().ShouldBe("theirs");
        (await intruders.Owner.ReadAsync("SELECT tenant FROM coordination.coord_v1_records WHERE name = 'account/6' ORDER BY 1")).ShouldBe([
            "acme",
            "default",
        ]);
    }

    [Fact]
    [Trait("req", "LCK-04")]
    public async Task A_locked_claim_row_does_not_stop_the_hold_limit()
    {
        await using var open = await intruders.As("ash").OpenConnectionAsync(Cancel);

        var run = await HangAsync("account/7", TimeSpan.FromSeconds(3), open);

        await ShouldHaveLostAsync(run, "hold limit");
    }

    [Fact]
    [Trait("req", "LCK-04")]
    public async Task A_locked_claim_row_does_not_stop_an_operators_release()
    {
        await using var open = await intruders.As("ash").OpenConnectionAsync(Cancel);
        var run = await HangAsync("account/8", TimeSpan.FromHours(1), open);

        await using var work = intruders.TeamInstallation.Host<IUnitOfWorkFactory>().Create();
        await intruders.TeamInstallation.Host<LockAdmin>().ReleaseAsync(work, Envelope.DefaultTenant, "account/8", run, "ada", Cancel);
        await work.CommitAsync(Cancel);

        await ShouldHaveLostAsync(run, "ada released");
    }

    [Fact]
    public async Task The_prefixes_change_only_when_the_command_names_them()
    {
        var installation = intruders.TeamInstallation;
        await installation.AddAsync("box", "--locks", "account/, bücher/");

        await ChangeAsync("--agents", "box");
        await intruders.Owner.ReadAsync($"COMMENT ON POLICY \"{installation.Logins["box"].Name} SELECT\" ON coordination.outbox IS NULL");
        (await Typed.RunAsync("migrate", "--database", installation.Owner)).Out.ShouldContain($"teams/{installation.NameOf("box")}");
        (await ListedAsync()).ShouldBe(["account/", "bücher/"]);
        await ChangeAsync("--locks", "ledger/");
        (await ListedAsync()).ShouldBe(["ledger/"]);
        (await Typed.RunAsync("teams", "list", "--database", installation.Owner)).Out.ShouldContain("ledger/");
        await ChangeAsync("--locks", "");
        (await ListedAsync()).ShouldBeEmpty();

        async Task ChangeAsync(params string[] options) =>
            (
                await installation.TypeAsync(["add", installation.NameOf("box"), .. options, "--management", installation.Management])
            ).ExitCode.ShouldBe(ExitCode.Ok);

        async Task<IEnumerable<string?>> ListedAsync() =>
            (await installation.TypeAsync("list"))
                .Json.EnumerateArray()
                .Single(team => team.GetProperty("name").GetString() == installation.NameOf("box"))
                .GetProperty("locks")
                .EnumerateArray()
                .Select(prefix => prefix.GetString());
    }

    [Theory]
    [InlineData("account/*")]
    [InlineData("account/{/id}")]
    [InlineData("o'brien/")]
    public async Task An_invalid_prefix_is_a_usage_error(string prefix)
    {
        var typed = await intruders.TeamInstallation.TypeAsync("add", "never", "--locks", prefix, "--print");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.All.ShouldContain("is not a valid lock prefix");
    }

    private string Refusal(string team, string name) => $"team '{intruders.TeamInstallation.NameOf(team)}' may not use '{name}'";

    /// <summary>Starts a step that never returns, and locks its claim in a transaction of the team that stays open.</summary>
    private async Task<Guid> HangAsync(string name, TimeSpan hold, NpgsqlConnection ofTeam)
    {
        var plan = Plan.Named("hang").Step("one", "ash", new Entry(name, Hangs: true)).Locks(name).HoldLimit(hold);
        var run = await teams.Runs("ash").SubmitAsync(plan, null, Cancel);
        await Eventually.Until(() => teams.Tokens.ContainsKey((run, "one")), TeamInstallation.MaxWait, "the step to start", Cancel);
        await using var locking = new NpgsqlCommand(
            $"BEGIN; SELECT FROM coordination.step_claim WHERE run_id = '{run}' FOR UPDATE",
            ofTeam
        );
        await using var claims = await locking.ExecuteReaderAsync(Cancel);
        claims.HasRows.ShouldBeTrue();
        return run;
    }

    private async Task ShouldHaveLostAsync(Guid run, string why)
    {
        var ended = await teams.Runs("ash").WaitAsync(run, TimeSpan.FromSeconds(20), Cancel);
        ended.Reason.ShouldBe(ReasonCode.LockTimeout);
        ended.Detail!.ShouldContain(why);
        (await intruders.Owner.ReadAsync($"SELECT state FROM coordination.coord_v1_locks WHERE run_id = '{run}'")).ShouldBe(["closed"]);
    }
}
