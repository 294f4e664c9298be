using System.Diagnostics;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
[Trait("needs", "containers")]
[Trait("kind", "security")]
[Trait("req", "REG-09"), Trait("tier", "wide")]
public sealed class When_the_broker_knows_certificates(CertifyingBroker broker) : IClassFixture<CertifyingBroker>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_team_is_let_in_by_its_certificate_and_by_no_password()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(ExitCode.Ok);
        var name = $"certified-{Guid.NewGuid().ToString("N")[..8]}";
        string[] place = ["--database", database, "--broker", $"amqps://localhost:{broker.Port}/", "--management", broker.Management];

        var made = await Typed.RunAsync(["teams", "add", name, "--agents", "refund", "--certificate", .. place]);

        made.ExitCode.ShouldBe(ExitCode.Ok, made.All);
        made.Out.ShouldContain($"Coordination__Broker='amqps://team-{name}@localhost:{broker.Port}/'");
        made.Out.ShouldContain($"Coordination__BrokerCertificateFile='team-{name}.pem'");
        (await broker.IsLetInAsync($"team-{name}", password: null)).ShouldBeTrue();
        (await broker.IsLetInAsync($"team-{name}", "")).ShouldBeFalse();

        var rotated = await Typed.RunAsync(["teams", "rotate", name, .. place]);

        rotated.ExitCode.ShouldBe(ExitCode.Ok, rotated.All);
        rotated.Out.ShouldContain("Coordination__BrokerCertificateFile");
        (await broker.IsLetInAsync($"team-{name}", password: null)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_host_works_with_a_certificate_in_place_of_a_password_and_with_its_replacement()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        foreach (
            var command in new[]
            {
                "rabbitmqctl add_user backbone secret",
                "rabbitmqctl clear_password backbone",
                "rabbitmqctl set_permissions backbone '.*' '.*' '.*'",
                "rabbitmqctl add_user renewed secret",
                "rabbitmqctl set_permissions renewed '.*' '.*' '.*'",
            }
        )
            await broker.TypeAsync(command);
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "coordination"), ["host", "--migrate", "--urls", url])
        {
            UseShellExecute = false,
            RedirectStandardError = true,
        };
        start.Environment["Coordination__Database"] = database;
        start.Environment["Coordination__Broker"] = $"amqps://backbone@localhost:{broker.Port}/";
        start.Environment["Coordination__BrokerCertificateFile"] = broker.Write("backbone.pem", broker.Pem("backbone"));
        start.Environment["SSL_CERT_FILE"] = broker.Write("issuer.pem", broker.IssuerPem);

        using var host = Process.Start(start)!;
        try
        {
            await Eventually.Until(
                async () => host.HasExited || (await Typed.RunAsync("health", "--url", url)).ExitCode == ExitCode.Ok,
                TimeSpan.FromSeconds(60),
                "the host to be ready",
                Cancel
            );
            host.HasExited.ShouldBeFalse(host.HasExited ? await host.StandardError.ReadToEndAsync(Cancel) : "");

            broker.Write("backbone.pem", broker.Pem("renewed"));
            // That also closes the user's connections.
            await broker.TypeAsync("rabbitmqctl delete_user backbone");

            await broker.TypeAsync("timeout 60 sh -c 'until rabbitmqctl list_connections user | grep -q renewed; do :; done'");
        }
        finally
        {
            host.Kill();
        }
    }

    [Theory]
    [InlineData("amqp://backbone@localhost/", "needs an address that begins with amqps://")]
    [InlineData("amqps://backbone@localhost/", "It must contain a certificate and its key (PEM)")]
    public async Task A_file_without_one_and_an_open_connection_are_refused_at_once(string address, string said)
    {
        var settings = new Dictionary<string, string?>
        {
            ["Coordination__Database"] = "Host=localhost",
            ["Coordination__Broker"] = address,
            ["Coordination__BrokerCertificateFile"] = broker.Write("empty.pem", "nothing"),
        };

        var typed = await Typed.RunAsync(settings, ["host"], cancellationToken: Cancel);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(said);
    }
}
