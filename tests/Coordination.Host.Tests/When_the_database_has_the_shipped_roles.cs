using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
[Trait("needs", "containers"), Trait("tier", "wide")]
public sealed class When_the_database_has_the_shipped_roles(ShippedDatabase shipped) : IClassFixture<ShippedDatabase>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Host and agents are one role: what the host has to read, an agent can read. Sealed votes are in <c>ballot</c> and <c>ballot_record</c>.</summary>
    [Fact]
    [Trait("req", "VOTE-01")]
    public async Task Agents_read_all_tables_those_with_sealed_votes_too_and_make_none()
    {
        await using var agent = new NpgsqlConnection(shipped.As("coordination_app"));
        await agent.OpenAsync(Cancel);
        var closed =
            "SELECT count(*) FROM pg_class WHERE relnamespace = 'coordination'::regnamespace AND relkind = 'r' AND NOT has_table_privilege(oid, 'SELECT')";
        (await AskAsync(closed)).ShouldBe(0L);
        (await AskAsync("SELECT count(*) FROM coordination.ballot")).ShouldBe(0L);
        (await AskAsync("SELECT count(*) FROM coordination.ballot_record")).ShouldBe(0L);
        foreach (
            var change in new[]
            {
                "CREATE TABLE coordination.own (id int)",
                "DROP TABLE coordination.ballot_record",
                "TRUNCATE coordination.ballot_record",
            }
        )
        {
            (await Should.ThrowAsync<PostgresException>(() => AskAsync(change))).SqlState.ShouldBe(
                PostgresErrorCodes.InsufficientPrivilege,
                change
            );
        }

        async Task<object?> AskAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, agent);
            return await command.ExecuteScalarAsync(Cancel);
        }
    }

    [Fact]
    public async Task The_documented_backup_by_a_read_only_role_restores_every_row_even_without_the_file_of_roles()
    {
        var added = await Typed.RunAsync("teams", "add", "dumped", "--agents", "dumped", "--database", shipped.As("postgres"));
        added.ExitCode.ShouldBe(ExitCode.Ok, added.All);
        // A submission that no host takes stays in the outbox, which has row-level security.
        var services = new ServiceCollection().AddLogging();
        services.AddCoordinationClient(shipped.As("coordination_app"));
        await using (var client = services.BuildServiceProvider())
            await client.GetRequiredService<RunClient>().SubmitAsync(Plan.Named("saved").Step("one", "dumped", new { cents = 1 }));
        var blocks = ManualBlock.Of("docs/operating/backup.md").Where(block => block.Mark == ManualBlock.YourCommands).ToList();

        await shipped.ShellAsync(Block("pg_read_all_data"));
        await shipped.ShellAsync(Block("pg_dumpall"));
        (await shipped.ShellAsync("cat roles.sql")).ShouldContain("team-dumped");
        await shipped.PsqlAsync("""ALTER ROLE "team-dumped" RENAME TO lost; CREATE DATABASE restored;""");
        await shipped.ShellAsync(Block("--schema-only"));
        await shipped.ShellAsync("pg_restore --username=postgres --exit-on-error --dbname=restored coordination.dump");

        var restored = await RowsAsync("restored");
        restored.ShouldContain(row => row.StartsWith("INSERT INTO coordination.outbox ", StringComparison.Ordinal));
        restored.ShouldBe(await RowsAsync("coordination"), ignoreOrder: true);

        string Block(string containing) => blocks.Single(block => block.Text.Contains(containing, StringComparison.Ordinal)).Text;
        async Task<string[]> RowsAsync(string database) =>
            (await shipped.ShellAsync($"pg_dump --username=postgres --inserts {database} | grep ^INSERT")).Split('\n');
    }

    [Fact]
    public async Task A_restore_cannot_finish_until_the_owner_has_raised_the_tokens()
    {
        (await RestoreAsync("begin", "coordination_app")).Error.ShouldContain("cannot raise the fencing tokens");
        (await RestoreAsync("finish", "coordination_app")).Error.ShouldContain("did not complete");

        (await RestoreAsync("begin", "coordination_owner")).All.ShouldContain("has paused all work");

        (await RestoreAsync("finish", "coordination_app")).All.ShouldContain("The restore is finished");
        (await Typed.RunAsync("stops", "--database", shipped.As("coordination_app"))).Out.ShouldContain("No stop is active");

        Task<Typed> RestoreAsync(string step, string role) => Typed.RunAsync("restore", step, "--database", shipped.As(role));
    }

    /// <summary>The page says: for whoever may run them.</summary>
    [Fact]
    [Trait("kind", "security"), Trait("req", "REG-09")]
    public async Task The_statements_that_are_printed_make_a_team_when_a_person_runs_them()
    {
        string[] line = ["teams", "add", "payments", "--agents", "refund", "--print", "--database", shipped.As("nobody")];
        var printed = await Typed.RunAsync(line);
        printed.ExitCode.ShouldBe(ExitCode.Ok, printed.All);
        var password = printed.Out.Split('\n').Single(said => said.Contains("at the database:", StringComparison.Ordinal)).Split(' ')[^1];

        await shipped.PsqlAsync(printed.Out);

        await using var team = NpgsqlDataSource.Create(shipped.As("team-payments", password));
        (await team.ReadAsync("SELECT count(*)::text FROM coordination.own_run")).ShouldBe(["0"]);
        (await team.ReadAsync("SELECT count(*)::text FROM coordination.step_claim")).ShouldBe(["0"]);
        await team.ShouldRefuseAsync("SELECT ballot_id FROM coordination.ballot");
    }
}
