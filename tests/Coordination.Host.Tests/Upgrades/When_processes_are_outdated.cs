using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Host.Tests.Upgrades;

/// <summary>An application hosts runs, an agent and the monitor. The tests send and write what the processes of earlier releases do.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_processes_are_outdated : IAsyncLifetime
{
    private const string HeartbeatOf04 =
        "INSERT INTO coordination.monitor_turn (name, owner, until_at) VALUES ('host old-7', 'old-7', now() + interval '1 minute')";

    private const string AnnouncementStoredBy04 = """
        INSERT INTO coordination.agent_instance (agent_type, instance, build, contracts, compensates, last_seen_at)
        VALUES ('refund', 'reused', '1', '[]', FALSE, clock_timestamp())
        ON CONFLICT (agent_type, instance) DO UPDATE SET last_seen_at = excluded.last_seen_at
        """;

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("outdated-");
    private string database = "";
    private NpgsqlDataSource owner = null!;
    private WebApplication? application;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;
    private IUnitOfWorkFactory Units => application!.Services.GetRequiredService<IUnitOfWorkFactory>();

    public async ValueTask InitializeAsync()
    {
        database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        (await TypeAsync("migrate")).ExitCode.ShouldBe(ExitCode.Ok);
        owner = NpgsqlDataSource.Create(database);
    }

    public async ValueTask DisposeAsync()
    {
        if (application is not null)
        {
            await application.StopAsync(CancellationToken.None);
            await application.DisposeAsync();
        }

        await owner.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Both_commands_and_the_overview_name_them_and_no_other_process()
    {
        await StartAsync();
        await HostPresence.RenewAsync(Units, "new-8", Cancel);
        await owner.ReadAsync(HeartbeatOf04);
        await AnnounceAsync(Of01("python") with { IntervalMs = 30_000, Calls = new CallLimits() });
        await AnnounceAsync(Of02("second"));
        await AnnounceAsync(Of02("third") with { IntervalMs = 30_000, McpServers = [] });

        var check = await TypeAsync("migrate", "--check", "--json");
        check.ExitCode.ShouldBe(ExitCode.Ok);
        Named(check).ShouldBe(["host old-7 0.4", "worker second 0.2", "worker third 0.3 or 0.4"]);

        foreach (var text in new[] { (await TypeAsync("migrate", "--check")).Out, (await TypeAsync("agents", "list")).Out })
        {
            text.ShouldContain("A host of release 0.4 is outdated: old-7");
            text.ShouldContain($"A worker of release 0.2 is outdated: second{Environment.NewLine}  Not enforced: budgets;");
        }

        var list = await TypeAsync("agents", "list", "--json");
        list.Json.EnumerateArray()
            .Where(row => row.TryGetProperty("outdated", out _))
            .Select(row => row.GetProperty("instance").GetString())
            .ShouldBe(["second", "third"]);
        list.Error.ShouldContain("old-7");

        var overview = application!.Services.GetRequiredService<OverviewReads>();
        await Eventually.Until(async () => (await overview.GetAsync(Cancel)).Attention.Count == 3, Soon, "the overview", Cancel);
        var item = (await overview.GetAsync(Cancel)).Attention.Single(one => one.Title == "A worker of release 0.2 is outdated");
        item.Detail.ShouldStartWith("Not enforced: budgets;");
        item.Detail.ShouldEndWith("Process: second.");
        (await overview.AttentionAsync(Cancel)).ShouldBeEmpty("They cause no notification.");
    }

    [Fact]
    public async Task A_worker_of_the_first_release_is_named_by_its_claim()
    {
        await StartAsync();
        await AnnounceAsync(Of01("first") with { AgentType = "waiter" });
        (await NamedAsync()).ShouldBeEmpty();

        await application!
            .Services.GetRequiredService<RunClient>()
            .SubmitAsync(Plan.Named("wait").Step("one", "waiter", new Words("a")), cancellationToken: Cancel);
        const string TakeClaim = "UPDATE coordination.step_claim SET owner = 'first:0a1b2c3d' WHERE owner IS NOT NULL RETURNING owner";
        await Eventually.Until(async () => (await owner.ReadAsync(TakeClaim)).Count > 0, Soon, "the claim", Cancel);

        (await NamedAsync()).ShouldBe(["worker first 0.1"]);
    }

    [Fact]
    public async Task Hosts_that_take_turns_hide_no_process_and_a_successor_with_the_same_name_is_not_named()
    {
        await StartAsync();
        await AnnounceAsync(Of02("reused"));
        await owner.ReadAsync(HeartbeatOf04);
        (await NamedAsync()).ShouldBe(["host old-7 0.4", "worker reused 0.2"]);

        await HostPresence.RenewAsync(Units, "old-7", Cancel);
        await owner.ReadAsync(AnnouncementStoredBy04);
        (await NamedAsync()).ShouldBe(["host 0.4 or earlier", "worker reused 0.2"]);

        await AnnounceAsync(Of02("reused") with { LibraryVersion = ThisProcess.LibraryVersion });
        await Eventually.Until(async () => await NamedAsync() is ["host 0.4 or earlier"], Soon, "only the host to be named", Cancel);
    }

    [Fact]
    public async Task The_check_names_hosts_before_the_migration()
    {
        await owner.ReadAsync(
            """
            ALTER TABLE coordination.agent_instance DROP interval_ms CASCADE;
            DELETE FROM coordination.__migrations_runs WHERE "MigrationId" LIKE '%Registry'
            """
        );
        await owner.ReadAsync($"{AnnouncementStoredBy04}; {HeartbeatOf04}");

        var check = await TypeAsync("migrate", "--check", "--json");

        check.ExitCode.ShouldBe(ExitCode.PendingMigrations);
        Named(check).ShouldBe(["host old-7 0.4"]);

        // The first release lacks this table.
        await owner.ReadAsync("DROP TABLE coordination.monitor_turn");
        (await NamedAsync()).ShouldBe(["host 0.4 or earlier"]);
    }

    [Fact]
    public async Task A_role_that_may_not_see_them_is_told_so()
    {
        database = await ShippedRights.NewRoleAsync(database, Cancel);
        await owner.ReadAsync($"REVOKE ALL ON coordination.agent_instance FROM \"{new NpgsqlConnectionStringBuilder(database).Username}\"");

        var (check, list) = (await TypeAsync("migrate", "--check", "--json"), await TypeAsync("agents", "list"));

        (check.ExitCode, list.ExitCode).ShouldBe((ExitCode.Ok, ExitCode.Ok));
        check.Json.TryGetProperty("outdated", out _).ShouldBeFalse();
        check.Error.ShouldContain("Outdated processes are not shown");
        list.Error.ShouldContain("Outdated processes are not shown");
    }

    [Fact]
    public async Task The_check_names_them_in_a_SQLite_file()
    {
        database = Path.Combine(folder.FullName, "application.db");
        await StartAsync(coordination => coordination.UseInMemory().UseSqlite(database));
        (await NamedAsync()).ShouldBeEmpty();

        await AnnounceAsync(Of01("python"));
        await AnnounceAsync(Of02("second"));

        (await NamedAsync()).ShouldBe(["worker second 0.2"]);
    }

    private static AgentAnnounced Of01(string instance) =>
        new()
        {
            AgentType = "refund",
            Instance = instance,
            Build = "7.0.0",
            Contracts = ["refund.v1"],
            Compensates = false,
        };

    private static AgentAnnounced Of02(string instance) => Of01(instance) with { Claims = true, Calls = new CallLimits() };

    private static string[] Named(Typed check) =>
        [
            .. check
                .Json.GetProperty("outdated")
                .EnumerateArray()
                .Select(process => $"{Word(process, "role")}{Word(process, "name")}{Word(process, "release")}".TrimEnd()),
        ];

    private static string Word(JsonElement process, string member) => process.TryGetProperty(member, out var value) ? $"{value} " : "";

    private async Task<string[]> NamedAsync() => Named(await TypeAsync("migrate", "--check", "--json"));

    private Task<Typed> TypeAsync(params string[] arguments) => Typed.RunAsync([.. arguments, "--database", database]);

    private async Task StartAsync()
    {
        var broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        await StartAsync(coordination => coordination.UseRabbitMq(broker).UsePostgres(database));
    }

    private async Task StartAsync(Func<CoordinationBuilder, CoordinationBuilder> servers)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(coordination => servers(coordination).AddRuns());
        builder.Services.AddAgent<Waiter>("waiter");
        builder.Services.ConfigureWorkers(workers => workers.ShutdownGrace = TimeSpan.Zero);
        builder.Services.AddCoordinationMonitor();
        application = builder.Build();
        application.Urls.Add("http://127.0.0.1:0");
        await application.StartAsync(Cancel);
        await StoredAsync(application.Services.GetRequiredService<EnvelopeFactory>().Self.Instance);
    }

    private async Task AnnounceAsync(AgentAnnounced announcement)
    {
        await using var work = Units.Create();
        var envelope = application!.Services.GetRequiredService<EnvelopeFactory>().Root(Guid.NewGuid());
        work.Send(ContractOutgoing.To(Wire.RegistryEndpoint, announcement, envelope));
        await work.CommitAsync(Cancel);
        await StoredAsync(announcement.Instance);
    }

    private async Task StoredAsync(string instance) =>
        await Eventually.Until(
            async () =>
                (await Units.QueryAsync($"SELECT 1 FROM coordination.agent_instance WHERE instance = {instance}", _ => true, Cancel)).Count
                > 0,
            Soon,
            $"the announcement of {instance}",
            Cancel
        );

    public sealed record Words(string Text);

    private sealed class Waiter : IAgent<Words, Words>
    {
        public Task<Words> ExecuteAsync(Words input, AgentContext context, CancellationToken cancellationToken) =>
            new TaskCompletionSource<Words>().Task.WaitAsync(cancellationToken);
    }
}
