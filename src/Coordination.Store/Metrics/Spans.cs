using System.Diagnostics;
using Coordination.Contracts;

namespace Coordination.Store;

/// <summary>The trace source, and the OpenTelemetry conventions that all spans share.</summary>
internal static class Spans
{
    /// <summary>The messaging system of a message that need not pass a broker.</summary>
    public const string OwnSystem = "coordination";

    public static readonly ActivitySource Source = new(PersistenceMetrics.Name);

    private static volatile bool collectsUnsampled;

    /// <summary>Whether a message needs no span, because its trace is not sampled. This saves most of the cost of such a trace.</summary>
    public static bool Skips(string? traceParent) => !collectsUnsampled && IsUnsampled(traceParent);

    /// <summary>Stops skipping spans once a listener has shown that it collects them in unsampled traces, too.</summary>
    public static void NoteCollected(Activity span, string? traceParent)
    {
        if (!span.Recorded || IsUnsampled(traceParent))
        {
            collectsUnsampled = true;
        }
    }

    /// <summary>Marks a failure by its code. Exception messages stay out of traces, because they may quote payloads.</summary>
    public static void SetError(this Activity span, string type) => span.SetStatus(ActivityStatusCode.Error).SetTag("error.type", type);

    /// <summary>Keeps a started span from being exported.</summary>
    public static void Discard(this Activity span) => (span.IsAllDataRequested, span.ActivityTraceFlags) = (false, ActivityTraceFlags.None);

    public static void SetMessaging(this Activity span, string system, string operation, string type, string destination, Guid messageId) =>
        span.SetTag("messaging.system", system)
            .SetTag("messaging.operation.name", operation)
            .SetTag("messaging.operation.type", type)
            .SetTag("messaging.destination.name", destination)
            .SetTag("messaging.message.id", messageId);

    /// <summary>Parses a W3C <c>traceparent</c>. Returns the default if it is missing or malformed.</summary>
    public static ActivityContext ContextOf(string? traceParent, string? traceState = null) =>
        ActivityContext.TryParse(traceParent, traceState, isRemote: true, out var context) ? context : default;

    /// <summary>Moves an envelope to the trace of a run or ballot, unless it is in that trace already or there is none.</summary>
    public static Envelope InTraceOf(this Envelope envelope, string? traceParent) =>
        traceParent is null || TraceIdOf(envelope.TraceParent).SequenceEqual(TraceIdOf(traceParent))
            ? envelope
            : envelope with
            {
                TraceParent = traceParent,
                TraceState = null,
            };

    // The sampled flag is the lowest bit of the last hexadecimal digit.
    private static bool IsUnsampled(string? traceParent) => traceParent is [.., '0' or '2' or '4' or '6' or '8' or 'a' or 'c' or 'e'];

    private static ReadOnlySpan<char> TraceIdOf(string? traceParent) => traceParent is { Length: >= 35 } ? traceParent.AsSpan(3, 32) : [];
}
