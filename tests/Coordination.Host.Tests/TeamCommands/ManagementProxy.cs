using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Coordination.Host.Tests.TeamCommands;

/// <summary>A reverse proxy that serves the test broker's management API below <c>/rabbit/</c>, and can inject faults.</summary>
internal sealed class ManagementProxy : IAsyncDisposable
{
    private const string Prefix = "/rabbit/";
    private readonly TwoInstallations servers;
    private readonly WebApplication application;

    private ManagementProxy(TwoInstallations servers)
    {
        this.servers = servers;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        application = builder.Build();
        application.Run(ForwardAsync);
    }

    /// <summary>Requests that start with this method and path get this status and never reach the broker.</summary>
    public (string Request, int Status)? Intercept { get; set; }

    /// <summary>Changes the body of each response.</summary>
    public Func<string, string> Rewrite { get; set; } = body => body;

    public static async Task<ManagementProxy> StartAsync(TwoInstallations servers)
    {
        var proxy = new ManagementProxy(servers);
        await proxy.application.StartAsync(TestContext.Current.CancellationToken);
        return proxy;
    }

    public Installation Before(Installation installation, string path = Prefix) =>
        installation with
        {
            Management = new UriBuilder(servers.Management) { Port = new Uri(application.Urls.Single()).Port, Path = path }.Uri,
        };

    public ValueTask DisposeAsync() => application.DisposeAsync();

    private async Task ForwardAsync(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!target.StartsWith(Prefix, StringComparison.Ordinal))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        var path = target[Prefix.Length..];
        if (Intercept is var (start, status) && $"{context.Request.Method} {path}".StartsWith(start, StringComparison.Ordinal))
        {
            context.Response.StatusCode = status;
            return;
        }
        using var reader = new StreamReader(context.Request.Body);
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), path);
        if (await reader.ReadToEndAsync(context.RequestAborted) is { Length: > 0 } sent)
            request.Content = new StringContent(sent, null, "application/json");
        using var response = await servers.Api.SendAsync(request, context.RequestAborted);
        context.Response.StatusCode = (int)response.StatusCode;
        if (await response.Content.ReadAsStringAsync(context.RequestAborted) is { Length: > 0 } body)
            await context.Response.WriteAsync(Rewrite(body), context.RequestAborted);
    }
}
