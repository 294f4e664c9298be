using Coordination.Compatibility.Tests.Names;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Teams that a release made. <see cref="Stored_work_on_servers"/> finishes the stored work under their logins.</summary>
[Trait("kind", "compatibility"), Trait("kind", "security"), Trait("needs", "servers")]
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

        (await TypeAsync(database, "teams list --json"))
            .Json.EnumerateArray()
            .Select(team => $"{team.GetProperty("name").GetString()![..^StoredTeam.Placeholder.Length]} {team.GetProperty("tenant")}")
            .ShouldBe(["day default", "desk default", "night acme", "shop default"], ignoreOrder: true);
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
