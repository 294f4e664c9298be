using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using static Coordination.Host.Tests.Feed.Watching;

namespace Coordination.Host.Tests.Feed;

[Trait("needs", "servers")]
public sealed class A_feed_on_servers : FeedContract, IClassFixture<FeedInstallation.OnServers>
{
    private readonly FeedInstallation.OnServers site;

    public A_feed_on_servers(FeedInstallation.OnServers site)
        : base(site) => this.site = site;

    [Fact]
    public async Task An_open_transaction_that_holds_one_feed_stalls_no_other_and_its_events_are_not_skipped()
    {
        var finish = Gate();
        var held = await site.SubmitAsync(_ => finish.Task);
        await Eventually.Until(
            async () => await Runs.GetAsync(held, Cancel) is not null,
            TeamInstallation.MaxWait,
            "the admission",
            Cancel
        );
        await using var connection = new NpgsqlConnection(site.Database);
        await connection.OpenAsync(Cancel);
        await using var transaction = await connection.BeginTransactionAsync(Cancel);
        await using var copy = new NpgsqlCommand($"SELECT * FROM coordination.feed_read('{{{held}}}', '{{0}}')", connection);
        await copy.ExecuteNonQueryAsync(Cancel);
        var waiting = Runs.ReadAsync(held);
        finish.SetResult();
        await Runs.WaitAsync(held, TeamInstallation.MaxWait, Cancel);

        (await Runs.ReadAsync(await site.SubmitAsync(Hello))).TextOf().ShouldBe("Hello");
        await transaction.CommitAsync(Cancel);

        (await waiting).Lines().ShouldBe(["Run running", "Step dispatched", "Step done", "End completed"]);
    }

    [Fact]
    public async Task A_step_completes_although_its_text_cannot_be_stored()
    {
        await site.ExecuteAsync("ALTER FUNCTION §feed_write RENAME TO feed_away", Guid.Empty);
        try
        {
            (await Runs.ReadAsync(await site.SubmitAsync(Hello)))[^1].Status.ShouldBe("completed");
        }
        finally
        {
            await site.ExecuteAsync("ALTER FUNCTION §feed_away RENAME TO feed_write", Guid.Empty);
        }
    }

    [Fact]
    public async Task A_reader_in_another_program_rides_out_a_lost_connection()
    {
        var direct = new NpgsqlConnectionStringBuilder(site.Database);
        await using var proxy = new TcpProxy(direct.Host!, direct.Port);
        var through = new NpgsqlConnectionStringBuilder(site.Database) { Host = "127.0.0.1", Port = proxy.Port };
        await using var program = new ServiceCollection().AddCoordinationClient(through.ConnectionString).BuildServiceProvider();
        proxy.CutAtRequest("feed_read");

        var events = await program.GetRequiredService<RunClient>().ReadAsync(await site.SubmitAsync(Hello));

        (events.TextOf(), events[^1].Status, proxy.Struck).ShouldBe(("Hello", "completed", 1));
    }

    [Fact]
    public async Task A_login_for_reports_cannot_read_a_feed()
    {
        var role = $"reports_{Guid.NewGuid():N}";
        await using var owner = NpgsqlDataSource.Create(site.Database);
        await owner.ReadAsync($"CREATE ROLE {role} LOGIN PASSWORD 'reports'; GRANT USAGE ON SCHEMA coordination TO {role}");
        try
        {
            await using var reports = NpgsqlDataSource.Create(
                new NpgsqlConnectionStringBuilder(site.Database) { Username = role, Password = "reports" }
            );

            await reports.ShouldRefuseAsync("SELECT text FROM coordination.feed_read('{}', '{}')");
        }
        finally
        {
            await owner.ReadAsync($"REVOKE USAGE ON SCHEMA coordination FROM {role}; DROP ROLE {role}");
        }
    }

    private static Task Hello(AgentContext context)
    {
        context.Publish("Hello");
        return Task.CompletedTask;
    }
}
