using System.CommandLine;
using Coordination.Api;
using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Serving;

/// <summary>The monitor, the MCP server and the HTTP API of a host, as far as its settings turn them on.</summary>
internal static class HostEndpoints
{
    public const string MonitorEnabled = $"{SettingNames.Monitor}:{nameof(MonitorSettings.Enabled)}";

    public static Option<bool> MonitorOption() =>
        new("--monitor")
        {
            Description =
                $"Serve the monitor at /coordination. Settings {SettingNames.Monitor}:*; outside Development they must configure access.",
        };

    /// <exception cref="CommandFailure">A setting is invalid, or nothing restricts the access to an endpoint.</exception>
    public static void ThrowIfInvalid(HostSettings settings)
    {
        if (settings.Monitor.Enabled)
            MonitorHosting.ThrowIfOpen(settings.Monitor, MonitorHosting.Stage(settings));
        McpHosting.ThrowIfOpen(settings);
        ApiHosting.ThrowIfInvalid(settings);
    }

    public static WebApplication BuildWithEndpoints(
        this Service service,
        WebApplicationBuilder builder,
        Action<CoordinationApiOptions>? api = null
    )
    {
        var settings = service.Settings;
        if (settings.Monitor.Enabled)
            builder.AddMonitor(settings.Monitor);
        if (settings.Mcp is not null)
            builder.AddMcp(settings.Mcp, settings.Monitor);
        if (settings.Api is not null)
            builder.AddApi(settings.Api, settings.Monitor.Oidc, api);
        var app = service.Build(builder);
        if (settings.Monitor.Enabled)
            app.MapMonitor(settings.Monitor);
        else
            app.TrustProxy(settings.Monitor);
        if (settings.Mcp is not null)
            app.MapCoordinationMcpServer();
        if (settings.Api is not null)
            app.MapCoordinationApi();
        return app;
    }
}
