using Claims.Contracts;
using Coordination.Packages.Tests;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Sample = Claims.Contracts.Agents;

namespace Coordination.Host.Tests.Samples;

/// <summary>The documents team of samples/Claims replaces a .NET reader with its Python agent, under its own login.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_claims_team_uses_Python : IAsyncLifetime
{
    private static readonly string Program = Path.Combine(ManualBlock.Root, "samples/Claims/documents");

    private readonly TeamInstallation installation = new();
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-documents-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await installation.InstallAsync();
        await installation.AddAsync("portal");
        await installation.AddAsync("documents", "--agents", "reader");
        await installation.StartHostAsync(_ => { });
    }

    public async ValueTask DisposeAsync()
    {
        await installation.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_dotnet_caller_gets_its_output_and_the_registry_lists_no_schema_change()
    {
        var portal = (await installation.StartAsync("portal", _ => { })).Services.GetRequiredService<RunClient>();
        var earlier = await installation.StartAsync("documents", services => services.AddAgent<FirstReader>(Sample.Reader));
        await UntilAnnouncedAsync(processes: 1);
        await earlier.StopAsync(Cancel);
        await ShouldExportTheSampleFileAsync("--assembly", typeof(Sample).Assembly.Location);

        using var gateway = StartGateway();
        await UntilAnnouncedAsync(processes: 2);
        var run = await portal.SubmitAsync(Sample.Reader, new Document("A handwritten bill: $1,200.50 and $3"), cancellationToken: Cancel);

        (await portal.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Value.ShouldBe(new Facts(120_350, Doubtful: true), gateway.Output);
        (await TypeAsync("list", "--changed", "--json")).Json.GetArrayLength().ShouldBe(0);
        await ShouldExportTheSampleFileAsync();
    }

    private async Task UntilAnnouncedAsync(int processes)
    {
        await using var database = Npgsql.NpgsqlDataSource.Create(installation.Owner);
        await Eventually.Until(
            async () =>
                (await database.ReadAsync("SELECT instance FROM coordination.agent_instance WHERE agent_type = 'reader'")).Count
                == processes,
            TeamInstallation.MaxWait,
            $"reader {processes} to be announced",
            Cancel
        );
    }

    private async Task ShouldExportTheSampleFileAsync(params string[] source)
    {
        (await TypeAsync(["export", "reader.v1", "--to", folder.FullName, .. source])).Error.ShouldBeEmpty();
        Read(folder.FullName).ShouldBe(Read(Program));

        static string Read(string place) => File.ReadAllText(Path.Combine(place, "reader.v1.json"));
    }

    private Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync(["contracts", .. words, "--database", installation.Owner]);

    private Terminal StartGateway()
    {
        var login = installation.Logins["documents"];
        var terminal = new Terminal(
            folder.FullName,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["Coordination__Broker"] = login.Broker,
                ["Coordination__Database"] = login.Database,
                ["PYTHONPATH"] = Path.Combine(ManualBlock.Root, "sdks/python/src"),
            }
        );
        terminal.Leave(
            $"dotnet '{AppContext.BaseDirectory}coordination.dll' gateway -- '{PythonEnvironment.Interpreter}' -B '{Program}/reader.py'"
        );
        return terminal;
    }
}
