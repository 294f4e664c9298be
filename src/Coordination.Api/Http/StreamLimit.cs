using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Bounds the open streams of server-sent events.</summary>
internal sealed class StreamLimit(int total, int perCaller) : RequestLimit(total, perCaller)
{
    /// <summary>Counts the request as a stream until its response has ended.</summary>
    /// <exception cref="ToolRefusal">The server or the caller has too many.</exception>
    public void Enter(HttpContext http) => http.Response.RegisterForDispose(TryTake(Caller.Of(http)) ?? throw Refusal(Caller.Of(http)));

    private ToolRefusal Refusal(Caller caller)
    {
        var (max, advice) = BoundOf(caller, nameof(CoordinationApiOptions.MaxStreams), nameof(CoordinationApiOptions.MaxPerCaller));
        return new(RefusalCode.Busy, $"Too many streams are open: the limit is {max}. Close one, or try again later. {advice}");
    }
}
