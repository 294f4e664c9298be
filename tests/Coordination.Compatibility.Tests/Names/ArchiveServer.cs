using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Server;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>An MCP server on loopback, whose tool <c>search</c> returns "found".</summary>
internal static class ArchiveServer
{
    public static async Task<WebApplication> StartAsync(bool? isReadOnly = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddRoutingCore()
            .AddMcpServer()
            .WithHttpTransport()
            .WithTools([McpServerTool.Create(() => "found", new() { Name = "search", ReadOnly = isReadOnly })]);
        var server = builder.Build();
        server.MapMcp();
        await server.StartAsync();
        return server;
    }
}
