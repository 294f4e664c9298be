using Coordination.Compatibility.Tests.Names;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Teams that a release made. <see cref="Stored_work_on_servers"/> finishes the stored work under their logins.</summary>
[Trait("kind", "compatibility"), Trait("kind", "security"), Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Stored_teams
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Stored_work.SinceSecondRelease), MemberType = typeof(Stored_work))]
    public async Task Are_restored_with_their_rights_and_stay_apart_after_migrate(string release)
    {
        await using var database = await StoredPostgres.CopyAsync(StoredRelease.Named(release), Cancel);
        foreach (var team in database.Teams)
            (await StoredTeam.RightsAsync(database.Address, team.Login)).ShouldBe(team.Stored.Rights, team.Stored.Name);

        await TypeAsync(database, "migrate");

        string[] later = database.Work.Waits.Count > 0 ? ["depot default"] : [];
        (await TypeAsync(database, "teams list --json"))
            .Json.EnumerateArray()
            .Select(team => $"{team.GetProperty("name").GetString()![..^StoredTeam.Placeholder.Length]} {team.GetProperty("tenant")}")
            .ShouldBe(["day default", "desk default", "night acme", "shop default", .. later], ignoreOrder: true);
        const string Claims = "SELECT DISTINCT agent_type FROM coordination.step_claim";
        (await QueryAsync(database.Team("day"), Claims)).ShouldContain("refund");
        (await QueryAsync(database.Team("night"), Claims)).ShouldNotContain("refund");
        var refusal = await Should.ThrowAsync<PostgresException>(() => QueryAsync(database.Team(StoredTeam.Submitter), Claims));
        refusal.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);

        await using var shop = new ServiceCollection()
            .AddCoordinationClient(database.Team(StoredTeam.Submitter).Database)
            .BuildServiceProvider();
        var runs = shop.GetRequiredService<RunClient>();
        (await runs.GetAsync(database.Work.Runs["team-submitted"], Cancel)).ShouldNotBeNull().IsTerminal.ShouldBeFalse();
        (await runs.GetAsync(database.Work.Runs["completed"], Cancel)).ShouldBeNull();
    }

    [Theory]
    [InlineData("9a96c4de")] // Later releases refuse the forged claim.
    public async Task Get_the_current_rights_from_migrate_and_lose_only_the_claims_that_they_forged(string release)
    {
        await using var database = await StoredPostgres.CopyAsync(StoredRelease.Named(release), Cancel);
        await using var owner = new NpgsqlConnection(database.Address + ";Pooling=false");
        await owner.OpenAsync(Cancel);
        Task<IReadOnlyList<string>> OwnerAsync(string sql) => owner.QueryAsync(sql, row => row.GetString(0));
        const string Claims = "SELECT id::text FROM coordination.step_claim ORDER BY id";
        var (night, claims) = (database.Team("night"), await OwnerAsync(Claims));
        var victim = (
            await OwnerAsync(
                "SELECT format('%L, %L', run_id, step_id) FROM coordination.effect WHERE tenant = 'default' AND run_id IN (SELECT run_id FROM coordination.run) LIMIT 1"
            )
        )[0];
        var type = (await OwnerAsync($"SELECT split_part(agents, ',', 1) FROM coordination.team WHERE name = '{night.Name}'"))[0];
        var forge = $"""
            INSERT INTO coordination.step_claim (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, epoch, crashes, expires_at,
              cancel_requested, message, envelope, created_at, claimed_at)
            VALUES (gen_random_uuid(), {victim}, 99, FALSE, '{type}', 'acme', 'done', 0, 0, now(), FALSE, '', '', now(), now())
            """;
        var stolen = $"SELECT kind FROM coordination.effect_journal WHERE (run_id, step_id) = ({victim})";
        await QueryAsync(night, forge);
        (await QueryAsync(night, stolen)).ShouldNotBeEmpty();

        var migrated = await TypeAsync(database, "migrate");

        migrated.Out.ShouldContain($"teams/{night.Name}");
        (await QueryAsync(night, stolen)).ShouldBeEmpty();
        (await Should.ThrowAsync<PostgresException>(() => QueryAsync(night, forge))).SqlState.ShouldBe(
            PostgresErrorCodes.InsufficientPrivilege
        );
        (await OwnerAsync(Claims)).ShouldBe(claims);
        await QueryAsync(database.Team("desk"), "SELECT body FROM coordination.own_question");
        await TypeAsync(database, "migrate --check");
    }

    [Theory]
    [MemberData(nameof(Stored_work.SinceSecondRelease), MemberType = typeof(Stored_work))]
    [Trait("req", "BKP-11")]
    public async Task Are_held_by_a_budget_after_migrate_and_resume_when_it_is_raised(string release)
    {
        await using var database = await StoredPostgres.CopyAsync(StoredRelease.Named(release), Cancel);
        await Clock.MoveAsync(database, (long)(TimeProvider.System.GetUtcNow() - database.Work.StoppedAt - Stored_work.Away).TotalSeconds);
        await TypeAsync(database, "migrate");
        await using var today = new Continuation(database);
        var writers = BudgetScope.Team(database.Teams.Single(team => team.Stored.Agents.HasFlag(Part.Letters)).Name);
        var id = (await today.Budgets.SetAsync(writers, BudgetPeriod.Month, "ann", tokens: 1, cancellationToken: Cancel)).Id;

        // The writer of this run was killed between its two model calls.
        await today.StartAsync(Cancel);
        await UntilAsync(budget => budget.HeldSteps == 1, "the writer to be held");
        await today.Budgets.RaiseAsync(id, "ann", tokens: 10_000_000, cancellationToken: Cancel);

        (await today.EndAsync(database.Work.Runs["large-drafted"], Cancel)).ShouldBe("completed");
        await UntilAsync(budget => budget is { SpentTokens: > 1, ReservedTokens: 0 }, "its call to be settled");

        Task UntilAsync(Func<BudgetInfo, bool> holds, string what) =>
            Eventually.Until(async () => holds((await today.Budgets.FindAsync(id, Cancel))!), TimeSpan.FromSeconds(20), what, Cancel);
    }

    private static async Task<IReadOnlyList<string>> QueryAsync(RestoredTeam team, string sql)
    {
        await using var connection = new NpgsqlConnection(team.Database + ";Pooling=false");
        await connection.OpenAsync(Cancel);
        return await connection.QueryAsync(sql, row => row.GetString(0));
    }

    private static async Task<Typed> TypeAsync(StoredPostgres database, string command)
    {
        var settings = new Dictionary<string, string?> { ["Coordination__Database"] = database.Address };
        var typed = await Typed.RunAsync($"coordination {command}", settings, cancellationToken: Cancel);
        typed.ExitCode.ShouldBe(0, typed.Out + typed.Error);
        return typed;
    }
}
