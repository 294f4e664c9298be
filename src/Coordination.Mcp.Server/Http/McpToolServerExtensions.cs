using Coordination.Mcp.Server;
using Coordination.Persistence;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using ModelContextProtocol.Server;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Serves runs as MCP tools from an application that has a store (<c>AddCoordination</c>, or a store alone).</summary>
public static class McpToolServerExtensions
{
    /// <summary>Reads the tools file, and adds what <see cref="MapCoordinationMcpServer"/> serves. The audit log's table is migrated with the others.</summary>
    /// <exception cref="ArgumentException">An option or the tools file is invalid. The message lists every fault.</exception>
    public static IServiceCollection AddCoordinationMcpServer(this IServiceCollection services, Action<McpToolServerOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        if (services.Any(service => service.ServiceType == typeof(McpGate)))
            throw new InvalidOperationException("The MCP server is already registered.");
        var options = new McpToolServerOptions();
        configure(options);
        List<string> wrong = [.. options.Faults().Select(fault => $"{nameof(McpToolServerOptions)}.{fault}")];
        var (tools, faults) = wrong.Count > 0 ? ([], wrong) : ToolsFileReader.Read(options.ToolsFile);
        if (faults.Count > 0)
            throw new ArgumentException(string.Join('\n', faults), nameof(configure));

        services.AddToolRunReads().AddSingleton(options).AddSingleton<McpGate>();
        services.AddSingleton(all =>
        {
            // The HTTP API of the same application has other entries and limits.
            var catalog = new ToolCatalog([.. tools.Where(tool => !tool.IsConversation)], all.GetRequiredService<Reads>());
            var waits = new WaitLimit(options.MaxWaitingCalls, options.MaxWaitingCalls)
            {
                Settings = (nameof(options.MaxWaitingCalls), nameof(options.MaxWaitingCalls)),
            };
            return ActivatorUtilities.CreateInstance<McpHandlers>(
                all,
                catalog,
                ActivatorUtilities.CreateInstance<ToolRuns>(all, catalog, waits)
            );
        });
        services.AddHttpContextAccessor().AddWebEncoders();
        services.AddMcpServer().WithHttpTransport(transport => transport.Stateless = true);
        services.AddOptions<McpServerOptions>().Configure<McpHandlers>((server, handlers) => handlers.Configure(server));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<JwtBearerOptions>, JwtBearerPostConfigureOptions>());
        services.Configure<JwtBearerOptions>(McpGate.Scheme, bearer => ConfigureBearer(bearer, options));
        return services;
    }

    /// <summary>Maps the MCP endpoint and, if tokens are required, its OAuth metadata (RFC 9728). The endpoint authenticates its callers itself.</summary>
    /// <exception cref="InvalidOperationException">The server is not registered, has no authority outside Development, or has a team's database login.</exception>
    public static IEndpointConventionBuilder MapCoordinationMcpServer(this IEndpointRouteBuilder endpoints, string pattern = "/mcp")
    {
        var services = endpoints.ServiceProvider;
        var options =
            services.GetService<McpToolServerOptions>()
            ?? throw new InvalidOperationException("Call services.AddCoordinationMcpServer(...) first.");
        if (options.Authority is null && services.GetRequiredService<IHostEnvironment>() is var environment && !environment.IsDevelopment())
            throw new InvalidOperationException(
                $"The MCP server has no Authority and the environment is {environment.EnvironmentName}. Set Authority and Address in AddCoordinationMcpServer."
            );
        if (services.GetRequiredService<IUnitOfWorkFactory>().Dialect.TeamLogin is not null)
            throw new InvalidOperationException(
                "The MCP server needs the host's database login: a team's login can neither read the registry nor write the audit log."
            );
        if (options is { Authority: { } authority, Address: { } address })
        {
            var metadata = new
            {
                resource = address.OriginalString,
                authorization_servers = new[] { authority },
                scopes_supported = options.Scopes.Count == 0 ? null : options.Scopes,
                bearer_methods_supported = (string[])["header"],
            };
            endpoints
                .MapGet(
                    McpGate.MetadataPath + address.AbsolutePath.TrimEnd('/'),
                    http => http.Response.WriteAsJsonAsync(metadata, ToolJson.Options, http.RequestAborted)
                )
                .AllowAnonymous();
        }
        return endpoints.MapMcp(pattern).AllowAnonymous().AddEndpointFilter(services.GetRequiredService<McpGate>());
    }

    private static void ConfigureBearer(JwtBearerOptions bearer, McpToolServerOptions options)
    {
        BearerTokens.Configure(
            bearer,
            options.Authority,
            options.Audience is { Length: > 0 } audience ? audience : options.Address?.OriginalString
        );
        options.ConfigureBearer?.Invoke(bearer);
    }
}
