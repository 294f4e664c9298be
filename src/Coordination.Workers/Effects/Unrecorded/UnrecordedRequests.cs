namespace Coordination.Workers;

/// <summary>Reports the HTTP requests that an agent's own .NET code sends outside its functions or in a transaction, if they may change something.</summary>
internal static class UnrecordedRequests
{
    private const string IfHarmless = "If a repeat is harmless, put it in using (context.Unrecorded()).";

    /// <summary>The ends of the paths of OTLP, Application Insights, Seq and Loki.</summary>
    private static readonly string[] TelemetryPaths =
    [
        "/v1/traces",
        "/v1/metrics",
        "/v1/logs",
        ".v1.TraceService/Export",
        ".v1.MetricsService/Export",
        ".v1.LogsService/Export",
        "/v2/track",
        "/v2.1/track",
        "/ingest/clef",
        "/api/events/raw",
        "/loki/api/v1/push",
    ];

    /// <summary>Whether the caller is an agent's own code.</summary>
    public static bool AreWatched => EffectScope.Current is null && UnrecordedWork.OfCaller is not null;

    public static void Sending(HttpRequestMessage request)
    {
        if (
            UnrecordedWork.OfCaller is not { } work
            || request is not { Method.Method: not ("GET" or "HEAD" or "OPTIONS" or "CONNECT"), RequestUri: { IsAbsoluteUri: true } uri }
            || request.Headers.Contains("X-Sentry-Auth")
            || TelemetryPaths.Any(path => uri.AbsolutePath.EndsWith(path, StringComparison.Ordinal))
        )
        {
            return;
        }

        // A path can hold a secret, as that of a webhook does.
        var sends = $"sends {request.Method} to {uri.Authority}";
        if (EffectScope.Current is null)
        {
            work.Writing(
                $"The agent {sends} outside the journal, so a replay sends it again. Send it inside context.Effect, "
                    + $"inside context.Read if it changes nothing, or through context.Model. {IfHarmless}"
            );
        }
        else if (EffectScope.Current is { RollsBack: true } transaction && !request.Headers.Contains(transaction.KeyHeader))
        {
            work.Repeated(
                $"A Transaction {sends} without a key. No rollback undoes that, so a retry sends it again. Send it in an effect of its own. {IfHarmless}"
            );
        }
    }
}
