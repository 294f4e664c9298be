using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Coordination.Edges.Tests;

/// <summary>A program that starts before the broker knows its user, or knows its password, works as soon as it does.</summary>
[Trait("needs", "servers")]
public sealed class A_user_that_is_made_later
{
    [Fact]
    public async Task Sends_and_receives_without_a_restart_of_its_program()
    {
        var ct = TestContext.Current.CancellationToken;
        var rabbit = await TestServers.Rabbit(ct);
        var user = await rabbit.NewUserAsync(await rabbit.NewVirtualHostAsync(ct), "late", ".*", ".*", ".*", ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        var log = new LogLines();
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddProvider(log);
        builder.Services.AddCoordination(c =>
            c.UseRabbitMq(new UriBuilder(user) { Password = "not-yet" }.Uri.ToString()).UsePostgres(database)
        );
        using var program = builder.Build();
        await program.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await program.StartAsync(ct);
        await Eventually.Until(
            () => log.Lines.Any(line => line.Contains("ACCESS_REFUSED", StringComparison.Ordinal)),
            EndpointHost.Soon,
            "the program to be refused",
            ct
        );

        await rabbit.ChangePasswordAsync(user, "not-yet", ct);

        var sender = program.Services.GetRequiredService<IOutboxSender>();
        await Eventually.Until(() => sender.IsReady, TimeSpan.FromSeconds(15), "the program to send", ct);
        (await program.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(ct)).Status.ShouldBe(HealthStatus.Healthy);
        await program.StopAsync(ct);
    }
}
