using Coordination.Host.CommandLine;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>Running work uses tables in any order, so a command that holds one while it waits for another can deadlock with it.</summary>
[Trait("needs", "servers"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
[Trait("tier", "wide")]
public sealed class When_a_team_command_meets_running_work(TeamInstallation installation) : IAsyncDisposable
{
    private const string Waiting = """
        SELECT pid::text FROM pg_stat_activity WHERE datname = current_database() AND (wait_event = 'PgSleep' OR pid IN (
            SELECT pid FROM pg_locks WHERE NOT granted AND mode = 'AccessExclusiveLock' AND relation = 'coordination.retry_budget'::regclass))
        """;

    private readonly NpgsqlDataSource owner = NpgsqlDataSource.Create(installation.Owner);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => owner.DisposeAsync();

    [Theory]
    [InlineData("add")]
    [InlineData("change")]
    [InlineData("remove")]
    [InlineData("print")]
    public async Task It_holds_no_table_while_it_waits_for_another(string action)
    {
        var team = installation.NameOf($"busy-{action}");
        if (action is "change" or "remove")
            await SucceedAsync("add", team, "--agents", $"{team}-old");
        await using var work = await BeginWorkAsync();

        var command = action switch
        {
            "remove" => SucceedAsync("remove", team),
            "print" => RunPrintedAsync(team),
            _ => SucceedAsync("add", team, "--agents", team),
        };
        await UntilWaitingAsync();
        // The work detects a deadlock before the command does.
        await ExecuteAsync(
            work,
            "SET LOCAL deadlock_timeout = '1ms'; SELECT FROM coordination.outbox, coordination.step_claim, coordination.effect LIMIT 1; COMMIT"
        );

        await command;
        if (action != "remove")
            await SucceedAsync("remove", team);
    }

    [Fact]
    public async Task An_interrupted_add_gives_no_access_and_can_be_repeated()
    {
        var team = installation.NameOf("interrupted");
        var access = $"SELECT '' FROM pg_roles WHERE rolname = 'team-{team}' AND has_schema_privilege(oid, 'coordination', 'USAGE')";
        await using var work = await BeginWorkAsync();
        var command = installation.TypeAsync("add", team, "--agents", team, "--management", installation.Management);
        await UntilWaitingAsync();

        await owner.ReadAsync($"SELECT pg_cancel_backend(pid::int)::text FROM ({Waiting}) AS command");

        (await command).ExitCode.ShouldNotBe(ExitCode.Ok);
        (await owner.ReadAsync(access)).ShouldBeEmpty();
        await ExecuteAsync(work, "COMMIT");
        await SucceedAsync("add", team, "--agents", team);
        (await owner.ReadAsync(access)).ShouldNotBeEmpty();
        await SucceedAsync("remove", team);
    }

    private async Task<NpgsqlConnection> BeginWorkAsync()
    {
        var work = await owner.OpenConnectionAsync(Cancel);
        await ExecuteAsync(work, "BEGIN; SELECT FROM coordination.retry_budget");
        return work;
    }

    private Task UntilWaitingAsync() =>
        Eventually.Until(async () => (await owner.ReadAsync(Waiting)).Count > 0, TimeSpan.FromSeconds(20), "the command to wait", Cancel);

    private async Task SucceedAsync(params string[] words)
    {
        var typed = await installation.TypeAsync([.. words, "--management", installation.Management]);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
    }

    private async Task RunPrintedAsync(string team)
    {
        var printed = (await installation.TypeAsync("add", team, "--agents", team, "--print")).Json.GetProperty("database");
        await owner.ReadAsync($"BEGIN; {string.Join(";\n", printed.EnumerateArray().Select(one => one.GetString()))}; COMMIT");
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(Cancel);
    }
}
