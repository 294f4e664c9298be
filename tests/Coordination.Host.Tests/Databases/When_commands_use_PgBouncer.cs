using Coordination.Host.CommandLine;
using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Persistence.Tests;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Host.Tests.Databases;

[Trait("needs", "servers")]
public sealed class When_commands_use_PgBouncer(When_commands_use_PgBouncer.Pooled application)
    : IClassFixture<When_commands_use_PgBouncer.Pooled>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_commands_for_an_incident_work()
    {
        var (asking, unwanted, doubtful) = (
            await application.WaitingAsync("asker"),
            await application.WaitingAsync("asker"),
            await application.WaitingAsync("mailer")
        );

        (await application.DoAsync("runs list --status waiting")).Out.ShouldContain($"{asking}");
        (await application.DoAsync($"runs show {asking}")).Out.ShouldContain("Pay the invoice?");
        var folder = Directory.CreateTempSubdirectory("export-");
        await application.DoAsync($"runs export --unfinished --agent mailer --to {folder.FullName}");
        File.Exists(Path.Combine(folder.FullName, $"replay-{doubtful}.json")).ShouldBeTrue();
        folder.Delete(recursive: true);
        await application.DoAsync($"runs answer {asking} one ok true");
        await application.DoAsync($"runs cancel {unwanted}");
        await application.DoAsync(
            $"effects resolve {doubtful} {await application.EffectKeyAsync(doubtful)} happened --result {{\"yes\":true}}"
        );

        (await application.EndAsync(asking)).Status.ShouldBe("completed");
        (await application.EndAsync(unwanted)).Status.ShouldBe("cancelled");
        (await application.EndAsync(doubtful)).Status.ShouldBe("completed");
        (await application.DoAsync($"runs export {doubtful} --to -")).Out.ShouldContain("mailer");
        (await application.DoAsync("audit list")).Out.ShouldContain("run.cancel");
        (await application.DoAsync("registry list")).Out.ShouldContain("payer");
        await application.DoAsync("locks list");
    }

    [Theory]
    [InlineData("DELETE FROM coordination.monitor_answer RETURNING 1", PostgresErrorCodes.ReadOnlySqlTransaction)]
    [InlineData("SELECT pg_sleep(30)", PostgresErrorCodes.QueryCanceled)]
    public async Task A_read_cannot_write_or_exceed_its_time_limit(string sql, string state)
    {
        await using var reads = ReadsOn(application.Database, TimeSpan.FromMilliseconds(500));

        var refused = await Should.ThrowAsync<PostgresException>(() => reads.QueryAsync(new Statement(sql), _ => true, Cancel));

        refused.SqlState.ShouldBe(state);
    }

    [Fact]
    public async Task The_limits_cost_no_round_trip_and_do_not_reach_other_clients()
    {
        await using var counter = new RoundTripCounter("127.0.0.1", new NpgsqlConnectionStringBuilder(application.Database).Port);
        await using var reads = ReadsOn($"{application.Database};Port={counter.Port}", TimeSpan.FromSeconds(30));
        var query = new Statement("SELECT current_setting('lock_timeout')");
        (await reads.QueryAsync(query, row => row.GetString(0), Cancel)).ShouldBe(["1s"]);

        (await counter.CountAsync(() => reads.QueryAsync(query, _ => true, Cancel))).ShouldBe(1);

        (await application.Pooler.ShowAsync("lock_timeout")).ShouldBe("0");
        (await application.Pooler.ShowAsync("transaction_read_only")).ShouldBe("off");
    }

    [Theory]
    [InlineData("host --monitor", "")]
    [InlineData("host --monitor", "ignore_startup_parameters = options")]
    [InlineData("monitor", "")]
    public async Task The_monitor_refuses_to_start_and_names_the_pooler(string line, string settings)
    {
        await using var pooler = await PgBouncer.StartAsync(application.Direct, settings, Cancel);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        var typed = await Typed.RunAsync(
            new() { ["DOTNET_ENVIRONMENT"] = "Development", ["Coordination__Urls"] = $"http://127.0.0.1:{FreePort.Next()}" },
            [.. line.Split(' '), "--database", pooler.ConnectionString, "--broker", application.Broker],
            cancellationToken: deadline.Token
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain("is a connection pooler, such as PgBouncer");
    }

    private Reads ReadsOn(string database, TimeSpan timeout) =>
        new(
            application.Services.GetRequiredService<IUnitOfWorkFactory>(),
            new MonitorOptions { ReadTimeout = timeout },
            Options.Create(new PostgresStoreOptions { ConnectionString = database })
        );

    /// <summary>The application connects directly, and the commands through the pooler.</summary>
    public sealed class Pooled : Application
    {
        private PgBouncer? pooler;

        public string Direct { get; private set; } = "";

        public string Broker { get; private set; } = "";

        internal PgBouncer Pooler => pooler!;

        public override async ValueTask InitializeAsync()
        {
            Direct = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            Broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
            await StartAsync(coordination => coordination.UseRabbitMq(Broker).UsePostgres(Direct));
            pooler = await PgBouncer.StartAsync(Direct, settings: "", Cancel);
            Database = pooler.ConnectionString;
        }

        protected override async Task CleanUpAsync()
        {
            if (pooler is not null)
                await pooler.DisposeAsync();
        }
    }
}
