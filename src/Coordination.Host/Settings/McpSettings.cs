using Coordination.Api;
using Coordination.Mcp.Server;

namespace Coordination.Host.Settings;

/// <summary>The host's MCP server. It shares the monitor's identity provider, roles, tenant claim and host names.</summary>
internal sealed class McpSettings
{
    /// <summary>The file that lists the tools. Without it, nothing is served.</summary>
    public string? ToolsFile { get; set; }

    /// <summary>The URL that clients use.</summary>
    public string? Address { get; set; }

    public string? Audience { get; set; }

    /// <summary>The OAuth scopes that clients should request, separated by spaces or commas.</summary>
    public string? Scopes { get; set; }

    public void ApplyTo(McpToolServerOptions options, MonitorSettings monitor)
    {
        options.ToolsFile = ToolsFile ?? "";
        options.Address = Uri.TryCreate(Address, UriKind.RelativeOrAbsolute, out var address) ? address : null;
        options.Audience = Audience;
        foreach (var scope in (Scopes ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries))
            options.Scopes.Add(scope);
        options.Authority = monitor.Oidc?.Authority;
        foreach (
            var host in (monitor.AllowedHosts ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        )
            options.AllowedHosts.Add(host);
    }

    public IEnumerable<string> Faults(MonitorSettings monitor)
    {
        var options = new McpToolServerOptions();
        ApplyTo(options, monitor);
        // The monitor's settings report a wrong authority.
        return options
            .AddressFaults()
            .Concat(ToolsFileReader.Read(options.ToolsFile).Faults.Select(fault => $"{nameof(ToolsFile)}: {fault}"))
            .Select(fault => $"{SettingNames.Mcp}:{fault}");
    }
}
