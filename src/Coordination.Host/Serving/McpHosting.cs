using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Serving;

/// <summary>The MCP server as the host serves it.</summary>
internal static class McpHosting
{
    public static void AddMcp(this WebApplicationBuilder builder, McpSettings settings, MonitorSettings monitor) =>
        builder.Services.AddCoordinationMcpServer(mcp =>
        {
            settings.ApplyTo(mcp, monitor);
            if (monitor.Oidc is not { } oidc)
                return;
            mcp.RolesOf = user => MonitorHosting.Roles(user, oidc);
            mcp.ConfigureBearer = bearer => bearer.TokenValidationParameters.NameClaimType = oidc.NameClaim;
            if (oidc.TenantClaim is { Length: > 0 } tenants)
                mcp.TenantsOf = user => user.FindAll(tenants).Select(claim => claim.Value);
        });

    /// <exception cref="CommandFailure">Tools are listed, but no identity provider is configured.</exception>
    public static void ThrowIfOpen(HostSettings settings)
    {
        if (settings is { Mcp: not null, Monitor.Oidc: null } && MonitorHosting.Stage(settings) != Environments.Development)
        {
            throw new CommandFailure(
                ExitCode.Usage,
                $"Access to the MCP server is not configured. Set {SettingNames.Monitor}:Oidc and {SettingNames.Mcp}:Address (callers present a bearer token), "
                    + "or DOTNET_ENVIRONMENT=Development, which serves only this machine and gives its users every role."
            );
        }
    }
}
