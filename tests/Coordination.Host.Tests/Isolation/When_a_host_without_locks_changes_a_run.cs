using Coordination.Workers;
using Npgsql;

namespace Coordination.Host.Tests.Isolation;

/// <summary>A host of 0.2.0 raises a run's version with every message, and writes no newer column. <c>Locks_in_a_fleet_of_two_versions</c> runs that host itself.</summary>
[Trait("needs", "servers"), Trait("kind", "compatibility"), Trait("req", "LCK-01")]
[Collection(Intruders.Name)]
public sealed class When_a_host_without_locks_changes_a_run(Intruders intruders)
{
    [Fact]
    public async Task The_database_refuses_it_only_if_the_run_has_locks()
    {
        var (unlocked, locked) = (await RunAsync(), await RunAsync("month-end"));

        (await RaiseVersionAsync(unlocked)).ShouldHaveSingleItem();
        (await Should.ThrowAsync<PostgresException>(() => RaiseVersionAsync(locked))).ConstraintName.ShouldBe(
            "run_with_locks_needs_a_newer_host"
        );
    }

    private async Task<Guid> RunAsync(params string[] locks)
    {
        var (runs, cancel) = (intruders.TeamInstallation.Host<RunClient>(), TestContext.Current.CancellationToken);
        var run = await runs.SubmitAsync(
            Plan.Named("short").Step("one", "near-work", new TeamInstallation.Parcel(1)).RunLocks(locks),
            null,
            cancel
        );
        await intruders.UntilAsync($"SELECT '' FROM coordination.run WHERE run_id = '{run}' AND ended_at IS NOT NULL");
        return run;
    }

    private Task<IReadOnlyList<string>> RaiseVersionAsync(Guid run) =>
        intruders.Owner.ReadAsync($"UPDATE coordination.run SET version = version + 1 WHERE run_id = '{run}' RETURNING ''");
}
