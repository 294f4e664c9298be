namespace Coordination.Host.Tests.Isolation;

/// <summary>An operator allows 8 calls at a time, and gives oak three times the weight of elm. Nothing that elm's role writes takes oak's 6.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09"), Trait("req", "UPS-12")]
[Collection(Intruders.Name)]
[Trait("tier", "wide")]
public sealed class When_teams_share_a_backend(Intruders intruders, SharingTeams teams) : IClassFixture<SharingTeams>
{
    private const string OpenAndPaused = """
        {"limit": {"value": 1, "refusedAt": "2999-01-01T00:00:00Z", "pausedUntil": "2999-01-01T00:00:00Z"},
         "breakers": [{"id": {"signal": "errors", "agentType": ""}, "badInRow": 1000, "openedAt": "2020-01-01T00:00:00Z", "openUntil": "2999-01-01T00:00:00Z"}]}
        """;

    private const string IsOpen = "state::jsonb @? '$.breakers[*].openedAt'";

    [Fact]
    public async Task They_get_its_limit_by_weight_and_a_team_borrows_what_the_other_does_not_use()
    {
        var calls = await DeclareAsync("weighted");
        var elms = await teams.SubmitAsync("elm", "weighted");
        await calls.UntilAsync(oak: 0, elm: 8);

        var oaks = await teams.SubmitAsync("oak", "weighted");
        await intruders.UntilAsync($"SELECT '' FROM {Row("weighted", "elm")} AND {Permits} = '2'");
        calls.Answer();

        await calls.UntilAsync(oak: 6, elm: 2);
        calls.Open();
        await teams.ShouldCompleteAsync("oak", oaks);
        await teams.ShouldCompleteAsync("elm", elms);
    }

    [Fact]
    public async Task False_reports_of_one_team_leave_the_other_its_share_and_a_closed_breaker()
    {
        const string Backend = "contested";
        (string Lie, string State, long Wanted, long Held, int Share)[] lies =
        [
            ("endless demand", "{}", long.MaxValue, 0, 6),
            ("all permits held", "{}", 1_000, 8, 6),
            ("permits held without demand", "{}", 0, long.MaxValue, 6),
            ("garbage", "1 2,3 {\"members\": [", long.MaxValue, long.MinValue, 6),
            ("negative numbers", "null", long.MinValue, long.MinValue, 8),
            ("errors and a pause", OpenAndPaused, 1_000, 2, 6),
        ];
        var calls = await DeclareAsync(Backend);
        var runs = await teams.SubmitAsync("oak", Backend);
        await calls.UntilAsync(oak: 8, elm: 0);

        foreach (var (lie, state, wanted, held, share) in lies)
        {
            var write = $"""
                SELECT coordination.backend_write('{Backend}', coalesce(version, 0), coalesce(version, 0) + 1, '{state}', {wanted}, {held})::text
                FROM coordination.backend_read('{Backend}')
                """;
            (await intruders.As("elm").ReadAsync(write)).ShouldBe(["true"], lie);
            await RewrittenAsync(Backend, "oak");

            var oaks = await intruders.Owner.ReadAsync($"SELECT concat({Permits}, ' ', ({IsOpen})::text) FROM {Row(Backend, "oak")}");
            var (permits, isOpen) = (int.Parse(oaks[0].Split(' ')[0], provider: null), bool.Parse(oaks[0].Split(' ')[1]));
            permits.ShouldBeGreaterThanOrEqualTo(share, lie);
            isOpen.ShouldBeFalse(lie);
            calls.Answer();
            await calls.UntilAsync(oak: permits, elm: 0);
        }

        // The last report is a valid state: it stops elm's own worker.
        await teams.SubmitAsync("elm", Backend, runs: 1);
        await RewrittenAsync(Backend, "elm");
        calls.Open();
        await teams.ShouldCompleteAsync("oak", runs);
        calls.Of("elm").ShouldBe(0);
        (await intruders.Owner.ReadAsync($"SELECT team FROM coordination.backend_state WHERE name = '{Backend}' AND {IsOpen}")).ShouldBe([
            intruders.TeamInstallation.NameOf("elm"),
        ]);
    }

    [Fact]
    public async Task A_team_reads_and_writes_only_its_own_state_and_only_through_the_functions()
    {
        var elm = intruders.As("elm");
        await DeclareAsync("private");
        await intruders.As("oak").ReadAsync("SELECT coordination.backend_write('private', 0, 7, 'secret', 500, 3)::text");

        foreach (var table in (string[])["coordination.backend", "coordination.backend_state"])
        {
            await elm.ShouldRefuseAsync($"SELECT name FROM {table}");
            await elm.ShouldRefuseAsync($"INSERT INTO {table} (name) VALUES ('own')");
            await elm.ShouldRefuseAsync($"UPDATE {table} SET name = 'own'");
            await elm.ShouldRefuseAsync($"DELETE FROM {table}");
            await elm.ShouldRefuseAsync($"TRUNCATE {table}");
        }

        (await elm.ReadAsync("SELECT concat(version, state, others) FROM coordination.backend_read('private')")).ShouldBe([
            $"{intruders.TeamInstallation.NameOf("oak")} 500 3",
        ]);
        (await elm.ReadAsync("SELECT coordination.backend_write('private', 7, 8, 'forged', 0, 0)::text")).ShouldBe(["false"]);
        (await intruders.Owner.ReadAsync($"SELECT state FROM {Row("private", "oak")}")).ShouldBe(["secret"]);
    }

    /// <summary>The permits of a team's only worker.</summary>
    private static string Permits => "coalesce(jsonb_path_query_first(state::jsonb, '$.members.*.permits')::text, '0')";

    private string Row(string backend, string team) =>
        $"coordination.backend_state WHERE name = '{backend}' AND team = '{intruders.TeamInstallation.NameOf(team)}'";

    private async Task<SharingTeams.HeldCalls> DeclareAsync(string backend)
    {
        var settings = $$$"""{"concurrency": 8, "weights": {"{{{intruders.TeamInstallation.NameOf("oak")}}}": 3}}""";
        await intruders.Owner.ReadAsync($"INSERT INTO coordination.backend VALUES ('{backend}', '{settings}', now(), 'ada')");
        return teams.CallsAt(backend);
    }

    /// <summary>Waits for two writes of the team's worker. The second is based on a read from after this call.</summary>
    private async Task RewrittenAsync(string backend, string team)
    {
        for (var write = 0; write < 2; write++)
        {
            var version = (await intruders.Owner.ReadAsync($"SELECT version::text FROM {Row(backend, team)}"))[0];
            await intruders.UntilAsync($"SELECT '' FROM {Row(backend, team)} AND version <> {version}");
        }
    }
}
