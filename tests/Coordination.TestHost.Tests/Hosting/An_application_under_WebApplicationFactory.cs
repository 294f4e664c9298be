using Coordination.TestHost.Site;
using Coordination.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Settings = System.Collections.Generic.Dictionary<string, string?>;

namespace Coordination.TestHost.Tests.Hosting;

public sealed class An_application_under_WebApplicationFactory : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-site-");
    private readonly WebApplicationFactory<Greeter> site = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string OwnFile => Path.Combine(folder.FullName, "own.db");

    private string TestFile => Path.Combine(folder.FullName, "test.db");

    [Fact]
    public async Task Runs_on_the_file_of_the_test()
    {
        var application = Start(own: [], new Settings { ["Coordination:File"] = TestFile, ["Coordination:Runs:Loops"] = "Warn" });

        await GreetAsync(application);

        (File.Exists(TestFile), File.Exists(OwnFile)).ShouldBe((true, false));
        application.Services.GetRequiredService<Sagas.Runs.RunsOptions>().Loops.ShouldBe(Sagas.Runs.LoopPolicy.Warn);
    }

    [Fact]
    public async Task Runs_on_a_file_instead_of_its_own_servers_and_role()
    {
        Settings own = new()
        {
            ["Coordination:Role"] = "Worker",
            ["Coordination:Database"] = "Host=database.invalid",
            ["Coordination:Broker"] = "amqp://user:password@broker.invalid",
        };

        await GreetAsync(Start(own, own.ToDictionary(setting => setting.Key, string? (_) => null)));
    }

    [Fact, Trait("needs", "servers")]
    public async Task Runs_on_the_servers_of_the_test_also_if_its_code_reads_their_settings()
    {
        var broker = (await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)).AbsoluteUri;
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);

        await GreetAsync(
            Start(own: [], new() { ["ConnectionStrings:coordination-broker"] = broker }, new() { ["ConnectionStrings:shop"] = database })
        );

        File.Exists(OwnFile).ShouldBeFalse();
    }

    [Fact]
    public async Task Keeps_the_services_that_the_test_replaces()
    {
        var time = new OwnTime();
        var application = Start(own: [], new Settings { ["Coordination:File"] = TestFile })
            .WithWebHostBuilder(web => web.ConfigureTestServices(services => services.AddSingleton<TimeProvider>(time)));

        await GreetAsync(application);

        application.Services.GetRequiredService<TimeProvider>().ShouldBeSameAs(time);
    }

    [Theory]
    [InlineData("Coordination:Isolate", "false", "UseSetting")]
    [InlineData("Coordination:Defaults", "0.6", "UseSetting")]
    [InlineData("Coordination:Database", "Host=database.invalid", "needs a broker")]
    public void Does_not_start_with_a_setting_that_cannot_be_applied(string setting, string value, string remedy)
    {
        var application = Start(own: [], new Settings { [setting] = value });

        Should.Throw<InvalidOperationException>(() => application.Services).Message.ShouldContain(remedy);
    }

    [Fact]
    public async Task Keeps_its_own_file_under_the_defaults_of_a_release_that_did()
    {
        await GreetAsync(Start(new() { ["Coordination:Defaults"] = "0.6" }, new Settings { ["Coordination:File"] = TestFile }));

        (File.Exists(TestFile), File.Exists(OwnFile)).ShouldBe((false, true));
    }

    public async ValueTask DisposeAsync()
    {
        await site.DisposeAsync();
        folder.Delete(recursive: true);
    }

    private static async Task GreetAsync(WebApplicationFactory<Greeter> application)
    {
        using var client = application.CreateClient();
        (await client.GetStringAsync(new Uri("/greeting", UriKind.Relative), Token)).ShouldBe("Hello, Ada.");
    }

    /// <param name="own">Stands for the application's own configuration.</param>
    /// <param name="sources">What the test adds.</param>
    private WebApplicationFactory<Greeter> Start(Settings own, params Settings[] sources) =>
        site.WithWebHostBuilder(web =>
        {
            web.UseContentRoot(folder.FullName)
                .UseSetting("Coordination:File", OwnFile)
                .ConfigureLogging(logging => logging.ClearProviders());
            foreach (var (setting, value) in own)
                web.UseSetting(setting, value);
            foreach (var settings in sources)
                web.ConfigureAppConfiguration(configuration => configuration.AddInMemoryCollection(settings));
        });

    private sealed class OwnTime : TimeProvider;
}
