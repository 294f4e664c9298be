using System.Security.Cryptography;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Gateway.Tests.Supervision;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Gateway.Tests.Parity;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class The_trip_sample : IDisposable
{
    private static readonly string Folder = Path.Combine(ManualBlock.Root, "samples/Trip");
    private static readonly string Readme = File.ReadAllText(Path.Combine(Folder, "README.md"));
    private static readonly AgentContract<Trip, string> Booking = new("trip");

    private readonly Workspace workspace = new();

    public The_trip_sample()
    {
        foreach (var name in (string[])["trip.py", "suppliers.py", "consensus.json"])
            File.Copy(Path.Combine(Folder, name), workspace.PathOf(name));
        workspace.Variables["PYTHONPATH"] = $"{Path.Combine(ManualBlock.Root, "sdks/python/src")}:{workspace.PathOf("")}";
        workspace.Variables["PYTHONDONTWRITEBYTECODE"] = "1";
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The README's commands and their output.</summary>
    private static string[] Blocks =>
        [.. Readme.Split("```").Where((_, index) => index % 2 == 1).Select(block => block.Split('\n', 2)[1].Trim())];

    public void Dispose() => workspace.Dispose();

    [Fact]
    public async Task Runs_under_dev_as_its_README_says()
    {
        await workspace.Start("sh", "-c", "exec " + Blocks[0].Replace("dev ", $"dev --port {workspace.Port} ")).LineAsync("Start a run:");

        (await workspace.RunAsync("sh", "-c", Blocks[1].Replace("http://127.0.0.1:5080", workspace.Url))).ShouldContain(Blocks[2]);

        var rivals = await Task.WhenAll(BookAsync("Rome", 200_000), BookAsync("Oslo", 200_000));
        // The account can pay for one of them.
        rivals.Order().ShouldBe([RunInfo.Completed, RunInfo.Failed]);
        (await BookAsync("Lima", 600_000)).ShouldBe(RunInfo.Failed);
        Ledger().Skip(6).Select(line => line.Split('\t')[0]).ShouldBe(["pay", "room", "car", "flight"]);

        async Task<string> BookAsync(string city, int cents) =>
            (await workspace.SettledAsync(await workspace.SubmitAsync("trip", new Trip("ann", city, cents)))).Status;
    }

    [Fact, Trait("needs", "servers")]
    public async Task Undoes_each_step_once_on_servers_with_a_voter_in_each_language_and_a_killed_worker()
    {
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        using var host = await StartHostAsync(broker, database);
        var runs = host.Services.GetRequiredService<RunClient>();
        (workspace.Variables["Coordination__Broker"], workspace.Variables["Coordination__Database"]) = (broker.AbsoluteUri, database);
        workspace.Variables["Coordination__Worker__LeaseTtl"] = "00:00:05";
        var login = await TeamLoginAsync();
        string[] python = ["env", .. login, Workspace.Tool, "gateway", "--", "python", Sdk.Python("parity/trip_worker.py")[^1]];
        var worker = workspace.Start(python);
        workspace.Start([Workspace.Tool, "gateway", "--", .. Sdk.TypeScript("parity/trip-voter.ts")]);
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Token)).Count == 5, Child.Timeout, "the agents and the voters");

        var run = await runs.SubmitAsync(Booking, new("ann", "Atlantis", 120_000), cancellationToken: Token);
        await Workspace.ProgramAsync(worker, "cancel-room");
        await Child.SignalAsync(worker.Id, "KILL");
        workspace.Start(python);

        var end = await runs.WaitAsync(run.RunId, Child.Timeout, Token);
        (end.Status, end.NotCompensated.Count).ShouldBe((RunInfo.Failed, 0), end.Detail);
        Ledger().Select(line => line[..line.LastIndexOf('\t')]).ShouldBe(Blocks[2].Split('\n'));
        (await workspace.RunAsync(Workspace.Tool, "ballots", "verify", "--all")).ShouldContain("1 ballot");
        await host.StopAsync(Token);
    }

    private string[] Ledger() => File.ReadAllLines(workspace.PathOf("ledger.txt"));

    /// <summary>Returns the variables of a team that owns the Python program.</summary>
    private async Task<string[]> TeamLoginAsync()
    {
        var rabbit = await TestServers.Rabbit(Token);
        string[] add = [Workspace.Tool, "teams", "add", $"t{Guid.NewGuid():N}"[..12], "--agents", "trip,payer", "--voters", "budget"];
        var output = await workspace.RunAsync([
            .. add,
            "--locks",
            "account/",
            "--management",
            $"http://{rabbit.Amqp.UserInfo}@{rabbit.Management.Authority}",
        ]);
        return
        [
            .. output
                .Split('\n')
                .Where(line => line.StartsWith("Coordination__", StringComparison.Ordinal))
                .Select(line => line.Replace("'", "").Replace("\"", "")),
        ];
    }

    /// <summary>Starts a host with the C# voter. Its policy needs the signed votes of all three.</summary>
    private async Task<IHost> StartHostAsync(Uri broker, string database)
    {
        string[] voters = ["budget", "fraud", "safety"];
        var profiles = voters
            .Select(name => new
            {
                name,
                family = name,
                publicKey = NewKey(name),
            })
            .ToList();
        var file = workspace.PathOf("signed.json");
        var policy = new
        {
            name = "travel",
            voters,
            rule = "unanimity",
            signed = true,
        };
        await File.WriteAllTextAsync(
            file,
            JsonSerializer.Serialize(new { voters = profiles, policies = new[] { policy } }, JsonSerializerOptions.Web),
            Token
        );
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddCoordination(coordination =>
            coordination.UseRabbitMq(broker.AbsoluteUri).UsePostgres(database).AddRuns().AddConsensus(consensus => consensus.AddFile(file))
        );
        builder.Services.AddVoter<Safety>(
            "safety",
            voter => voter.VotingKey = VotingKey.FromPem(File.ReadAllText(workspace.PathOf("safety.pem")))
        );
        var host = builder.Build();
        await host.Services.GetRequiredService<Persistence.SchemaMigrator>().MigrateAsync(cancellationToken: Token);
        await host.StartAsync(Token);
        return host;
    }

    /// <summary>Gives the gateways a voter's private key, and returns the public one.</summary>
    private string NewKey(string voter)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        workspace.Write($"{voter}.pem", key.ExportPkcs8PrivateKeyPem());
        workspace.Variables[$"COORDINATION_VOTER_{voter.ToUpperInvariant()}_KEY_FILE"] = workspace.PathOf($"{voter}.pem");
        return key.ExportSubjectPublicKeyInfoPem();
    }

    private sealed record Trip(string Account, string City, int Cents);

    private sealed class Safety : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For(question.ReadSubject<Trip>().City == "Mordor" ? "deny" : "pay"));
    }
}
