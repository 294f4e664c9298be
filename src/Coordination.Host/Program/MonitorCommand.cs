using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Logging;
using Coordination.Host.Settings;
using Coordination.Host.Startup;

namespace Coordination.Host.Serving;

/// <summary><c>monitor</c>: the monitor in a process of its own, which reads the database and runs nothing else.</summary>
internal static class MonitorCommand
{
    public static Command Build(Terminal terminal)
    {
        var urls = new Option<string?>("--urls")
        {
            Description = $"The address to listen on. Setting Coordination:Urls. Default: {HostSettings.DefaultUrls}.",
            HelpName = "URL",
        };
        var logFormat = new Option<string?>("--log-format")
        {
            Description = "line (people) or json (collectors). Setting Coordination:LogFormat. Default: line on a terminal, else json.",
            HelpName = "FORMAT",
        };
        logFormat.AcceptOnlyFromAmong("line", "json");
        var waitForSetup = Service.WaitForSetupOption();
        var command = new Command(
            "monitor",
            "Serve the monitor in its own process. It needs only the database; the hosts apply the changes that people make."
        )
        {
            urls,
            logFormat,
            waitForSetup,
        }.WithExamples(
            "coordination monitor",
            "DOTNET_ENVIRONMENT=Development coordination monitor --urls http://127.0.0.1:8090",
            "Coordination__Monitor__AllowAnonymous=viewer coordination monitor"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var settings = invocation.Settings(
                    Needs.Database,
                    (SettingNames.Urls, invocation.Arguments.GetValue(urls)),
                    (SettingNames.LogFormat, invocation.Arguments.GetValue(logFormat))
                );
                MonitorHosting.ThrowIfOpen(settings.Monitor, MonitorHosting.Stage(settings));
                await using var service = new Service(invocation, settings, "Coordination.Host", settings.Urls)
                {
                    WaitsForSetup = invocation.Arguments.GetValue(waitForSetup),
                    DefaultTimeout = Servers.CommandTimeout,
                };
                return await service.UntilStoppedAsync(() => ServeAsync(service, settings, cancellationToken), cancellationToken);
            }
        );
        return command;
    }

    private static async Task<int> ServeAsync(Service service, HostSettings settings, CancellationToken cancellationToken)
    {
        await service.AwaitDatabaseAsync(cancellationToken);
        await PoolerCheck.ThrowIfPooledAsync(settings, cancellationToken);
        await using var app = Compose(service, settings);
        await service.AwaitMigrationsAsync(app.Services, waitsByDefault: false, cancellationToken);
        await app.StartAsync(cancellationToken);
        service.Log.Write($"Monitor of {settings.DatabaseName}: {MonitorHosting.AddressOf(app, settings.Monitor)}");
        await app.WaitForShutdownAsync(cancellationToken);
        return ExitCode.Ok;
    }

    private static WebApplication Compose(Service service, HostSettings settings)
    {
        var builder = service.CreateWebBuilder();
        builder.Services.AddAdministration(settings);
        builder.Services.AddHealthChecks();
        builder.AddMonitor(settings.Monitor);
        var app = service.Build(builder);
        app.MapMonitor(settings.Monitor);
        return app;
    }
}
