using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The limits of a step's domain events. Pure.</summary>
internal static class EventRules
{
    public static bool IsType(string name) => EventTypes.IsValid(name);

    /// <summary>Returns why a reply cannot carry the events; null if it can.</summary>
    public static string? Fault(IReadOnlyList<StepEvent> events) =>
        events.Count > EventTypes.MaxEvents ? $"the step has emitted {events.Count} events; at most {EventTypes.MaxEvents} are allowed"
        : events.Sum(one => System.Text.Encoding.UTF8.GetByteCount(one.Message.GetRawText())) is var bytes and > EventTypes.MaxBytes
            ? $"the step's events have {bytes:N0} bytes; at most {EventTypes.MaxBytes:N0} are allowed: emit a reference instead"
        : events.Any(one => one.Message.ValueKind != System.Text.Json.JsonValueKind.Object) ? "an event must be a JSON object"
        : events.Any(HasNul) ? "an event cannot contain U+0000"
        : null;

    private static bool HasNul(StepEvent emitted) =>
        emitted.Message.GetRawText().Replace(@"\\", "", StringComparison.Ordinal).Contains(@"\u0000", StringComparison.Ordinal);
}
