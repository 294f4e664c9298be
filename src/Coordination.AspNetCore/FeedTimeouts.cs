using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.AspNetCore;

/// <summary>The time limits of a stream. Tests register shorter ones.</summary>
internal sealed record FeedTimeouts
{
    private static readonly FeedTimeouts Default = new();

    /// <summary>The longest silence. Proxies close idle connections.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long a write may wait for a client that does not read.</summary>
    public TimeSpan Write { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A stream ends after this time. The client reconnects, and is authorized again.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromMinutes(5);

    public static FeedTimeouts Of(HttpContext http) => http.RequestServices.GetService<FeedTimeouts>() ?? Default;
}
