using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Bounds the open streams of server-sent events.</summary>
internal sealed class StreamLimit(int total, int perCaller) : RequestLimit(total, perCaller)
{
    /// <summary>Counts the request as a stream until its response has ended.</summary>
    /// <exception cref="ToolRefusal">The server or the caller has too many.</exception>
    public void Enter(HttpContext http) =>
        http.Response.RegisterForDispose(
            TryTake(Caller.Of(http)) ?? throw new ToolRefusal(RefusalCode.Busy, "Too many streams are open. Close one, or try again later.")
        );
}
