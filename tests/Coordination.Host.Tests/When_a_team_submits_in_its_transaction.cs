using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_submits_in_its_transaction(TeamInstallation installation)
{
    [Fact]
    public async Task The_run_with_its_large_input_is_the_team_s_own()
    {
        var ct = TestContext.Current.CancellationToken;
        var id = Guid.CreateVersion7();
        var plan = Plan.Named("large").Step("red", "red-work", new TeamInstallation.Parcel(1, new string('r', 400_000)));
        var settings = new NpgsqlConnectionStringBuilder(installation.Logins["shop"].Database) { Pooling = false };
        // Another address of the same server, so the team's role has to identify the database.
        settings.Host = $"{settings.Host}:{settings.Port},{settings.Host}:{settings.Port}";
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync(ct);
        await using var transaction = await connection.BeginTransactionAsync(ct);
        installation.Open(id);

        await installation.Shop.SubmitInTransactionAsync(transaction, plan, new SubmitOptions { RunId = id }, ct);
        await transaction.CommitAsync(ct);

        (await installation.Shop.WaitAsync(id, TeamInstallation.MaxWait, ct)).Status.ShouldBe("completed");
        (await installation.Blue.GetRequiredService<RunClient>().GetAsync(id, ct)).ShouldBeNull();
    }
}
