using Coordination.Testing;
using Npgsql;

namespace Coordination.Packages.Tests;

/// <summary>The service in <c>ShopService</c>, built on the packages with default project settings.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class An_existing_service(An_existing_service.Built shop) : IClassFixture<An_existing_service.Built>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Behaves_the_same_with_Coordination_in_both_orders_of_registration()
    {
        var alone = Own(await shop.RunAsync("--guest=none", "--describe=yes"));
        alone.Length.ShouldBe(6);

        foreach (var guest in (string[])["before", "after"])
        {
            var output = await shop.RunAsync($"--guest={guest}", "--describe=yes", $"--order={Guid.NewGuid()}", "--notify=yes");

            Own(output).ShouldBe(alone);
            output.ShouldContain("run: completed, traced: True");
            output.ShouldContain("Add EffectHttpHandler");
        }
    }

    [Theory]
    [InlineData("before")]
    [InlineData("after")]
    public async Task With_one_call_runs_embedded_and_then_as_host_and_worker_by_configuration_alone(string guest)
    {
        // The broker is new, because the other tests leave messages for another database in theirs.
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        var database = await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel);
        string[] program =
        [
            "--call=builder",
            $"--guest={guest}",
            $"--broker={broker}",
            "--Logging:LogLevel:Coordination.Hosting=Information",
        ];
        string[] servers = [$"--ConnectionStrings:coordination-database={database}", $"--ConnectionStrings:coordination-broker={broker}"];

        var embedded = await shop.RunAsync([.. program, $"--Coordination:File={guest}.db", "--describe=yes", $"--order={Guid.NewGuid()}"]);
        using var worker = shop.Start([.. program, .. servers, "--Coordination:Role=Worker", "--serve=yes"]);
        var host = await shop.RunAsync([.. program, .. servers, "--Coordination:Role=Host", "--describe=yes", $"--order={Guid.NewGuid()}"]);

        embedded.ShouldContain("role Everything on the SQLite file");
        embedded.ShouldContain("booked here");
        host.ShouldContain("role Host on the PostgreSQL database");
        host.ShouldNotContain("booked here");
        await Eventually.Until(
            () => worker.Output.Contains("booked here", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            "the worker's output",
            Cancel
        );
        foreach (var output in (string[])[embedded, host])
        {
            output.ShouldContain("run: completed");
            output.ShouldContain($"own data source: {new NpgsqlConnectionStringBuilder(shop.Ledger).Database}\n");
            output.ShouldContain("own bus: masstransit-bus\n");
            Own(output).ShouldContain(line => line.Contains("coordination-outbox", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Exits_normally_at_SIGTERM_while_it_waits_for_its_tables()
    {
        using var worker = shop.Start(
            "--call=builder",
            "--guest=before",
            "--Coordination:Role=Client",
            "--Logging:LogLevel:Coordination.Hosting=Information",
            $"--ConnectionStrings:coordination-database={await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel)}"
        );
        await Eventually.Until(() => worker.Output.Contains("tables are missing"), TimeSpan.FromMinutes(2), "the wait", Cancel);

        using var kill = OtherProgram.Start(Checkout.Root, new Dictionary<string, string>(), "sh", "-c", $"kill -TERM {worker.Id}");

        (await worker.EndAsync(Cancel)).ShouldNotContain("   at ");
    }

    /// <summary>The commits are those of the application's row, and of the run's transition with the event.</summary>
    [Theory, Trait("req", "IDM-03")]
    [InlineData("E2:1")]
    [InlineData("S3:2")]
    public Task That_is_killed_after_a_commit_writes_one_row_and_publishes_under_one_message_id(string failpoint) =>
        ShouldSurviveAsync(failpoint);

    /// <summary>The commits are those of the intent, the outcome, the result, and the run's transition.</summary>
    [Theory, Trait("req", "IDM-03"), Trait("long", "overlap")]
    [InlineData("E1:1")]
    [InlineData("E3:1")]
    [InlineData("W4:1")]
    [InlineData("S2:2")]
    public Task That_is_killed_around_another_commit_writes_one_row_and_publishes_under_one_message_id(string failpoint) =>
        ShouldSurviveAsync(failpoint);

    private static string[] Own(string output) => [.. output.Split('\n').Where(line => line.StartsWith("own ", StringComparison.Ordinal))];

    private async Task ShouldSurviveAsync(string failpoint)
    {
        var order = Guid.NewGuid();
        await shop.KillAsync(failpoint, "--guest=after", $"--order={order}");

        (await shop.RunAsync("--guest=after", $"--order={order}")).ShouldContain("run: completed");

        await using var ledger = NpgsqlDataSource.Create(shop.Ledger);
        await using var count = ledger.CreateCommand(
            $"""SELECT count(*) FILTER (WHERE "MessageId" IS NULL) || ' row, ' || count(DISTINCT "MessageId") || ' id' FROM "Lines" WHERE "Order" = '{order}'"""
        );
        (await count.ExecuteScalarAsync(Cancel)).ShouldBe("1 row, 1 id");
    }

    public sealed class Built(Feed feed) : IAsyncLifetime
    {
        private const string Packages = """
            dotnet add package Coordination
            dotnet add package Microsoft.Extensions.Http.Resilience --version 11.1.0
            dotnet add package OpenTelemetry.Extensions.Hosting --version 1.22.0
            """;

        private readonly Outside outside = new(feed);

        public string Ledger => outside.Environment["ledger"];

        private string Program => Path.Combine(outside.Folder, "shop", "out", "shop");

        public async ValueTask InitializeAsync()
        {
            outside.Write(
                "shop/Program.cs",
                await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "ShopService", "Program.cs.txt"), Cancel)
            );
            await outside.RunAsync(
                "dotnet",
                "build",
                outside.Write("shop/shop.csproj", outside.Project(isWeb: true, Packages)),
                "-o",
                Path.GetDirectoryName(Program)!
            );
            Outside.UseCompiledDependencies(Path.GetDirectoryName(Program)!);
            var postgres = await TestServers.Postgres(Cancel);
            outside.Environment["broker"] = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
            outside.Environment["ledger"] = await postgres.NewDatabaseAsync(ct: Cancel);
            outside.Environment["store"] = await postgres.NewDatabaseAsync(ct: Cancel);
        }

        public Task<string> RunAsync(params string[] arguments) => outside.RunAsync(Program, arguments);

        internal OtherProgram Start(params string[] arguments) => outside.Start(Program, arguments);

        public async Task KillAsync(string failpoint, params string[] arguments)
        {
            var environment = new Dictionary<string, string>(outside.Environment, StringComparer.Ordinal)
            {
                ["DOTNET_ENVIRONMENT"] = "Testing",
                ["COORD_FAILPOINTS_ENABLED"] = "1",
                ["COORD_FAILPOINT"] = $"{failpoint}:kill",
            };
            using var program = OtherProgram.Start(outside.Folder, environment, Program, arguments);
            (await Should.ThrowAsync<InvalidOperationException>(program.EndAsync(Cancel))).Message.ShouldContain("137");
        }

        public ValueTask DisposeAsync()
        {
            outside.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
