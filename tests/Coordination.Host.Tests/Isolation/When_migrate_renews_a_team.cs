using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Changing a policy locks its table, while workers and hosts keep running.</summary>
[Trait("needs", "servers"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class When_migrate_renews_a_team(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_holds_no_table_while_it_waits_for_another_and_names_a_team_that_blocks_it()
    {
        var login = intruders.TeamInstallation.Logins["near"].Name;
        await intruders.Owner.ReadAsync($"COMMENT ON POLICY \"{login} SELECT\" ON coordination.outbox IS NULL");
        await using var worker = await intruders.As("far").OpenConnectionAsync(Cancel);
        await ExecuteAsync(worker, "BEGIN; SET LOCAL lock_timeout = '500ms'; SELECT FROM coordination.retry_budget");

        var migrating = MigrateAsync();
        await intruders.UntilAsync("SELECT '' FROM pg_locks WHERE NOT granted AND relation = 'coordination.retry_budget'::regclass");

        await ExecuteAsync(worker, "SELECT FROM coordination.outbox, coordination.step_claim, coordination.effect_journal");
        var blocked = await migrating;
        blocked.ExitCode.ShouldBe(ExitCode.Failed);
        blocked.Error.ShouldContain(intruders.TeamInstallation.Logins["far"].Name);
        await ExecuteAsync(worker, "COMMIT");
        (await MigrateAsync()).Out.ShouldContain($"teams/{intruders.TeamInstallation.NameOf("near")}");
        await intruders.ShouldCompleteAsync(await intruders.VictimAsync(withNear: true));
    }

    [Fact]
    public async Task A_query_of_running_work_that_loses_a_deadlock_is_retried()
    {
        await intruders.Owner.ReadAsync("CREATE TABLE public.first AS SELECT 1 AS n; CREATE TABLE public.second AS SELECT 2 AS m");
        await using var ddl = await intruders.Owner.OpenConnectionAsync(Cancel);
        await ExecuteAsync(ddl, "BEGIN; LOCK TABLE public.second");
        var locking = ExecuteAsync(
            ddl,
            """
            DO $$ BEGIN
                WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND relation = 'public.second'::regclass) LOOP PERFORM pg_sleep(0.01); END LOOP;
                SET LOCAL deadlock_timeout = '10s';
                LOCK TABLE public.first;
            END $$; COMMIT
            """
        );

        var sum = await intruders
            .TeamInstallation.Host<IUnitOfWorkFactory>()
            .QueryAsync(new Statement("SELECT n + m FROM public.first, public.second"), row => row.GetInt32(0), Cancel);

        sum.ShouldBe([3]);
        await locking;
    }

    private Task<Typed> MigrateAsync() => Typed.RunAsync("migrate", "--database", intruders.TeamInstallation.Owner);

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(Cancel);
    }
}
