using Coordination.Gateway;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Host.Settings;
using Coordination.Monitor;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Host.Development;

/// <summary>The embedded application that <c>dev</c> builds around a program.</summary>
/// <param name="service">The command.</param>
/// <param name="callerRole">The only role of the API's caller; null gives it all.</param>
/// <param name="checksReplays">Whether resumed steps are compared with their suspended executions.</param>
internal sealed class DevApplication(Service service, string? callerRole, bool checksReplays) : IProgramApplication
{
    /// <summary>Stands for a caller without a role, as in a tools file.</summary>
    public const string NoRole = "authenticated";

    private const string ApiPath = "/api/v1";

    private readonly HostSettings settings = service.Settings;
    private readonly Output output = service.Invocation.Output;

    /// <summary>The address of the first application, which the later ones keep.</summary>
    private string? address;
    private DateTime? loadedToolsFile;

    public bool IsOutdated => loadedToolsFile != ToolsFileTime;

    private DateTime? ToolsFileTime => settings.Api!.ToolsFile is { Length: > 0 } file ? File.GetLastWriteTimeUtc(file) : null;

    public void Check(ProgramConnection program)
    {
        new ServiceCollection().UseDefaultsOf(program, settings.Defaults).AddRemoteAgents(program);
        if (DevSettings.FaultsOf(settings.Api!).ToList() is [_, ..] faults)
            throw new GatewayException(string.Join(' ', faults));
    }

    public IHost Build(ProgramConnection program)
    {
        loadedToolsFile = ToolsFileTime;
        var builder = service.CreateWebBuilder(Environments.Development);
        builder.WebHost.UseUrls(address ?? settings.Urls);
        var services = builder.Services;
        services.AddEmbedded(settings, program, AdmitChangedSchemas, settings.ReadPolicies);
        services.ConfigureWorkers(worker => (worker.RevealsErrors, worker.WaitForAccountRepair) = (true, false));
        if (checksReplays)
            services.AddSingleton(_ => new KeptExecutions((_, difference) => output.Notes(difference), output.Note)
            {
                HasReplayCheck = false,
            });
        services.AddTelemetry(settings.Configuration, "coordination-dev");
        builder.AddMonitor(settings.Monitor);
        services.AddCoordinationApi(api =>
        {
            settings.Api!.ApplyTo(api);
            (api.IsLocal, api.HasOpenEntries) = (true, true);
            if (callerRole is not null)
                api.LocalRoles = MonitorRoles.Parse(callerRole) is { } role ? [MonitorRole.Viewer, role] : [];
            api.AddEntries(program, callerRole ?? "operator");
        });
        services.AddHostedService(all => new QuestionPrinter(all.GetRequiredService<RunClient>(), output));
        var app = service.Build(builder);
        app.MapMonitor(settings.Monitor);
        app.MapCoordinationApi(ApiPath);
        return app;
    }

    public async Task StartAsync(IHost host, ProgramConnection program, CancellationToken cancellationToken)
    {
        var app = (WebApplication)host;
        await EmbeddedServices.StartAsync(app);
        SuggestDefaults(program);
        if (address is null || !output.Json)
            PrintAddresses(app, EmbeddedServices.NewestAgents(program).FirstOrDefault());
        address = app.Urls.First();
    }

    /// <summary>Returns the command that posts a body. In Windows PowerShell, <c>curl</c> is another command, and <c>curl.exe</c> would lose the body's quotes.</summary>
    internal static string Request(string url, string body, bool isForPowerShell) =>
        isForPowerShell
            ? $"Invoke-RestMethod '{url}' -Method Post -ContentType application/json -Body {PowerShellCommand.Of(ShellWord.Quoted(body))} | ConvertTo-Json -Depth 20"
            : $"curl '{url}' -H 'Content-Type: application/json' -d {ShellWord.Of(body)}";

    private void PrintAddresses(WebApplication app, AgentRegistration? agent)
    {
        var input = agent?.Adapter.Schemas?.Input is { } schema ? JsonShape.Example(schema) : null;
        var (api, body) = ($"{app.Urls.First()}{ApiPath}", $$"""{"input":{{input ?? "{}"}}}""");
        var request = Request($"{api}/agents/{agent?.Type}/runs?wait=10", body, PowerShellCommand.IsPreferred);
        output.Show(
            new
            {
                monitor = MonitorHosting.AddressOf(app, settings.Monitor),
                api,
                database = settings.DatabaseFile,
            },
            shown =>
            {
                output.Line($"Monitor:  {shown.monitor}");
                output.Line($"API:      {shown.api}");
                output.Line($"Database: {shown.database}");
                if (agent is null)
                    return;
                output.Line("Start a run:");
                output.Line($"  {request}");
            }
        );
    }

    /// <summary>Suggests the newest defaults, unless the program or the setting has chosen some.</summary>
    private void SuggestDefaults(ProgramConnection program)
    {
        if ((RemoteDefaults.NamedBy(program) ?? settings.Defaults) is not null)
            return;
        var newest = ReleaseDefaults.Newest;
        var upgrade = RemoteDefaults.KnownTo(program).Contains(newest) ? "" : "upgrade the SDK, and ";
        output.Note(
            $"For the safer defaults of release {newest.Release}, {upgrade}set the option `defaults` of `serve` to \"{newest.Release}\"."
        );
    }

    /// <summary>Otherwise every edit of a type would reject all runs, although the file has no other callers. A developer can still ask for that by name.</summary>
    private void AdmitChangedSchemas(RunsOptions runs) =>
        runs.AdmitsChangedSchemas = settings.Configuration[$"{SettingNames.Runs}:{nameof(runs.StrictSchemas)}"] is null;
}
