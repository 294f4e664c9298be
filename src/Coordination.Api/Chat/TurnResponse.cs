using Coordination.AspNetCore;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Api;

/// <summary>
/// Writes a turn as server-sent events. Clients take a stream that merely stops for a complete reply, so this one has no fixed lifetime, and says
/// when it ends early.
/// </summary>
/// <param name="events">Returns the data of the events, each without a line break.</param>
/// <param name="interrupted">Returns the data of the last event of a stream that ends early, for a reason that the caller may read.</param>
internal sealed partial class TurnResponse(Func<CancellationToken, IAsyncEnumerable<string>> events, Func<string, string> interrupted)
    : IResult
{
    /// <summary>How long a write may delay a shutdown.</summary>
    private static readonly TimeSpan LastWrite = TimeSpan.FromSeconds(2);

    /// <summary>A timer cannot wait much longer.</summary>
    private static readonly TimeSpan LongestSignIn = TimeSpan.FromDays(40);

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store, no-transform";
        response.Headers.ContentEncoding = "identity";
        response.Headers["X-Accel-Buffering"] = "no";
        httpContext.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();

        var timeouts = FeedTimeouts.Of(httpContext);
        var stopping = httpContext.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var expired = new CancellationTokenSource(SignInLeft(httpContext));
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(httpContext.RequestAborted, stopping, expired.Token);
        try
        {
            await CopyAsync();
        }
        catch (Exception error)
        {
            if (!reading.IsCancellationRequested)
                LogFailure(httpContext.RequestServices.GetRequiredService<ILogger<TurnResponse>>(), httpContext.Request.Path, error);
            var cause =
                stopping.IsCancellationRequested ? "The server is shutting down"
                : expired.IsCancellationRequested ? "The sign-in has expired"
                : "The turn cannot be read now";
            await WriteAsync($"data: {interrupted($"{cause}. The turn continues, so resume the stream.")}\n\n");
        }

        async Task CopyAsync()
        {
            await WriteAsync(": open\n\n");
            await using var reader = events(reading.Token).GetAsyncEnumerator(reading.Token);
            while (true)
            {
                var next = reader.MoveNextAsync().AsTask();
                while (!next.IsCompleted)
                {
                    await ((Task)next)
                        .WaitAsync(timeouts.Heartbeat, CancellationToken.None)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (!next.IsCompleted)
                        await WriteAsync(": heartbeat\n\n");
                }

                if (!await next)
                    return;
                await WriteAsync($"data: {reader.Current}\n\n");
            }
        }

        // It never throws, because an enumerator cannot be disposed while it is reading.
        async Task WriteAsync(string text)
        {
            using var stalled = new CancellationTokenSource(timeouts.Write);
            await using var hurry = stopping.Register(() => stalled.CancelAfter(LastWrite));
            try
            {
                await response.WriteAsync(text, stalled.Token);
                await response.Body.FlushAsync(stalled.Token);
            }
            catch (Exception error) when (error is OperationCanceledException or IOException)
            {
                httpContext.Abort();
                await reading.CancelAsync();
            }
        }
    }

    private static TimeSpan SignInLeft(HttpContext http) =>
        Caller.Of(http).ExpiresAt - http.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow() is { } left
            ? TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, LongestSignIn.Ticks))
            : Timeout.InfiniteTimeSpan;

    [LoggerMessage(7870, LogLevel.Warning, "The turn at {Path} cannot be read now; the client was told to resume")]
    private static partial void LogFailure(ILogger logger, PathString path, Exception error);
}
