using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Coordination.Testing.Providers;

/// <summary>Kestrel on a free loopback port, without a host: it reads no configuration and handles no signals.</summary>
internal sealed class LoopbackServer : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private readonly KestrelServer kestrel;
    private readonly RequestDelegate handle;

    public LoopbackServer(RequestDelegate handle)
    {
        this.handle = handle;
        ListenOptions? listener = null;
        var options = new KestrelServerOptions { Limits = { MinRequestBodyDataRate = null, MinResponseDataRate = null } };
        options.Listen(IPAddress.Loopback, 0, configured => listener = configured);
        var sockets = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        kestrel = new KestrelServer(Options.Create(options), sockets, NullLoggerFactory.Instance);
        kestrel.StartAsync(this, CancellationToken.None).GetAwaiter().GetResult();
        Endpoint = new Uri($"http://{listener!.IPEndPoint}/");
    }

    public Uri Endpoint { get; }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => handle(context);

    public void DisposeContext(HttpContext context, Exception? exception) { }

    /// <summary>Aborts the requests in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        await kestrel.StopAsync(new CancellationToken(canceled: true));
        kestrel.Dispose();
    }
}
