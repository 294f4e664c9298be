using System.CommandLine;
using Coordination.Gateway;
using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Serving;

/// <summary><c>serve</c>: host, HTTP API, monitor and gateway in one process, on one file, for production.</summary>
internal static class ServeCommand
{
    public static Command Build(Terminal terminal)
    {
        var program = new ProgramArgument();
        var urls = new Option<string?>("--urls")
        {
            Description = $"The address to listen on. Setting {SettingNames.Urls}. Default: {HostSettings.DefaultUrls}.",
            HelpName = "URL",
        };
        var monitor = HostEndpoints.MonitorOption();
        var command = new Command("serve", "Run a program's agents with a host and an authenticated HTTP API, on one SQLite file.")
        {
            program,
            program.Mcp,
            urls,
            monitor,
        }
            .WithNotes($"Callers authenticate as {SettingNames.Api}:TokensFile or {SettingNames.Api}:Audience says.")
            .WithExamples("coordination serve --database shop.db -- python agent.py");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var options = program.Read(invocation);
                var settings = ReadSettings(invocation, invocation.Arguments.GetValue(urls), invocation.Arguments.GetValue(monitor));
                HostEndpoints.ThrowIfInvalid(settings);
                await using var fileLock = FileLock.Take(settings.DatabaseFile!);
                await using var service = new Service(invocation, settings, "Coordination.Host", settings.Urls);
                return await service.RunAsync(() => ServeAsync(service, options, cancellationToken), cancellationToken);
            }
        );
        return command;
    }

    private static HostSettings ReadSettings(Invocation invocation, string? urls, bool hasMonitor)
    {
        var settings = invocation.Settings(
            Needs.EmbeddedHost,
            (SettingNames.Urls, urls),
            (HostEndpoints.MonitorEnabled, hasMonitor ? "true" : null)
        );
        var file =
            DatabaseFile.PathOf(settings.Configuration[SettingNames.Database])
            ?? throw new CommandFailure(
                ExitCode.Usage,
                $"{SettingNames.Database} (--database) must name a SQLite file, such as shop.db. On servers, use `coordination host` and `coordination gateway`."
            );
        var section = settings.Configuration.GetSection(SettingNames.Api);
        var api = ApiSettings.For(section);
        section.Bind(api);
        return settings with { DatabaseFile = file, Api = api };
    }

    private static async Task<int> ServeAsync(Service service, GatewayOptions options, CancellationToken cancellationToken)
    {
        await service.Probes.ReportAsync("the program");
        var supervisor = new ProgramSupervisor(options, service.Settings.Gateway, new ServedApplication(service), service.Log);
        await supervisor.RunAsync(cancellationToken);
        return ExitCode.Ok;
    }
}
