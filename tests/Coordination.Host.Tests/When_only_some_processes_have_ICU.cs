using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Registry;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

/// <summary>The worker runs in this process, with ICU. The host and the export run in their own processes, without it.</summary>
[Trait("needs", "servers"), Trait("req", "VOTE-13"), Trait("tier", "wide")]
public sealed class When_only_some_processes_have_ICU : IDisposable
{
    private const string Consensus = """
        { "voters": [{ "name": "a", "family": "x" }, { "name": "b", "family": "y" }, { "name": "c", "family": "z" }],
          "policies": [{ "name": "pay", "tier": "T1", "rule": "majority", "voters": ["a", "b", "c"] }] }
        """;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly string folder = Directory.CreateTempSubdirectory("icu-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Votes_on_decomposed_text_count_the_effect_is_allowed_and_the_export_loads()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        var (url, file) = ($"http://127.0.0.1:{FreePort.Next()}", Path.Combine(folder, "run.json"));
        await File.WriteAllTextAsync(Path.Combine(folder, "consensus.json"), Consensus, Cancel);
        using var host = StartWithoutIcu("host", "--migrate", "--urls", url, "--database", database, "--broker", broker);
        try
        {
            await Eventually.Until(
                async () => host.HasExited || (await Typed.RunAsync("health", "--url", url)).ExitCode == ExitCode.Ok,
                MaxWait,
                "the host to be ready",
                Cancel
            );
            host.HasExited.ShouldBeFalse();
            var run = await PayAsync(database, broker);
            using var export = StartWithoutIcu("runs", "export", $"{run}", "--to", file, "--database", database);
            await export.WaitForExitAsync(Cancel).WaitAsync(MaxWait, Cancel);
            TestAgentContext.FromExport(file, "pay").RunId.ShouldBe(run);
        }
        finally
        {
            host.Kill();
        }

        // The released command computed the checksum of the verbatim text.
        var text = (await File.ReadAllTextAsync(file, Cancel)).Replace(Spellings.Composed, Spellings.Decomposed, StringComparison.Ordinal);
        text.ShouldContain(Spellings.Decomposed, Case.Sensitive);
        var released = JsonNode.Parse(text)!;
        released["checksum"] = Spellings.Hash(CanonicalJson.Of(JsonElement.Parse(text).GetProperty("run")), Spellings.Decomposed);
        await File.WriteAllTextAsync(file, released.ToJsonString(), Cancel);
        TestAgentContext.FromExport(file, "pay").StepId.ShouldBe("pay");
    }

    [Fact]
    public async Task A_schema_that_a_released_host_stored_is_not_a_new_schema()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(ExitCode.Ok);
        var services = new ServiceCollection().AddLogging();
        services.AddPostgresStore(options => options.ConnectionString = database);
        await using var provider = services.BuildServiceProvider();
        var units = provider.GetRequiredService<IUnitOfWorkFactory>();
        var schema = JsonSerializer.SerializeToElement(new { @enum = new[] { Spellings.Decomposed } });
        var released = Spellings.Hash([.. CanonicalJson.Of(schema), .. " null"u8], Spellings.Decomposed)[..16];
        await AnnounceAsync();
        await units.ExecuteAsync(new Statement($"UPDATE coordination.contract_schema SET hash = '{released}'"), Cancel);

        await AnnounceAsync();

        (await units.QueryAsync(new Statement("SELECT hash FROM coordination.contract_schema"), row => row.GetString(0), Cancel)).ShouldBe([
            released,
        ]);

        async Task AnnounceAsync()
        {
            await using var work = units.Create();
            await ContractStore.AnnounceAsync(work, new("pay", "pay.v1"), new() { Input = schema }, "1", Cancel);
            await work.CommitAsync(Cancel);
        }
    }

    private static async Task<Guid> PayAsync(string database, string broker)
    {
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker).UsePostgres(database));
        builder.Services.AddRunClient();
        builder.Services.AddAgent<Payer>("pay");
        foreach (var name in new[] { "a", "b", "c" })
            builder.Services.AddVoter<Voter>(name);
        using var worker = builder.Build();
        await worker.StartAsync(Cancel);
        try
        {
            var runs = worker.Services.GetRequiredService<RunClient>();
            await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Cancel)).Count == 4, MaxWait, "all agent types", Cancel);
            var decision = new DecisionPlan
            {
                Policy = "pay",
                Question = "Pay?",
                Allow = "pay",
                Others = ["review"],
            };
            var run = await runs.SubmitAsync(
                Plan.Named("pay").Step("pay", "pay", new Payment(Spellings.Decomposed), decision: decision),
                cancellationToken: Cancel
            );
            var ballots = worker.Services.GetRequiredService<BallotClient>();
            await Eventually.Until(
                async () => (await ballots.ListAsync("decided", run, cancellationToken: Cancel)).Count == 1,
                MaxWait,
                "the votes to count",
                Cancel
            );
            var ended = await runs.WaitAsync(run, MaxWait, Cancel);
            ended.Status.ShouldBe("completed", ended.Reason);
            return run;
        }
        finally
        {
            await worker.StopAsync(Cancel);
        }
    }

    private Process StartWithoutIcu(params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "coordination"), arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        start.Environment["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1";
        start.Environment["Coordination__ConsensusFile"] = Path.Combine(folder, "consensus.json");
        var process = Process.Start(start)!;
        process.BeginOutputReadLine();
        return process;
    }

    public sealed record Payment(string To);

    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("pay", 0.9));
    }

    private sealed class Payer : IAgent<Payment, Payment>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Tier = "T1", Scope = ["to"] };

        public Task<Payment> ExecuteAsync(Payment input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(Pay, input, (_, _) => Task.FromResult(input), decision: context.Decision);
    }
}
