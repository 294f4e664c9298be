using System.Diagnostics;
using Coordination.Contracts;

namespace Coordination.Persistence;

/// <summary>Continues a message's trace with a delivery span, because the message may have waited in the outbox.</summary>
internal static class DeliverySpan
{
    /// <summary>By this header MassTransit finds the span a received message belongs to.</summary>
    private const string ActivityHeader = "MT-Activity-Id";

    /// <summary>Makes no spans. It has the same listeners as MassTransit's own source.</summary>
    private static readonly ActivitySource MassTransitSource = new("MassTransit");

    public static bool IsMassTransitTraced => MassTransitSource.HasListeners();

    /// <summary>Starts the span. Returns null if there is no listener or the message has no sampled trace.</summary>
    public static Activity? Start(OutgoingMessage message, string system = Spans.OwnSystem)
    {
        if (
            !Spans.Source.HasListeners()
            || !message.Headers.TryGetValue(EnvelopeHeaders.TraceParent, out var parent)
            || Spans.Skips(parent)
            || !ActivityContext.TryParse(
                parent,
                message.Headers.GetValueOrDefault(EnvelopeHeaders.TraceState),
                isRemote: true,
                out var context
            )
        )
        {
            return null;
        }

        var span = Spans.Source.StartActivity("deliver " + message.MessageType, ActivityKind.Producer, context);
        if (span is { IsAllDataRequested: true })
        {
            span.SetMessaging(system, "deliver", "send", message.Destination, message.MessageId);
            span.SetTag("coordination.group.id", message.GroupId);
        }

        return span;
    }

    /// <summary>The message with headers that make its receiver's spans children of this one, or else of its sender.</summary>
    public static OutgoingMessage Carry(this Activity? span, OutgoingMessage message) =>
        (span?.Id ?? SenderOf(message)) is { } id
            ? message with
            {
                Headers = new Dictionary<string, string>(message.Headers, StringComparer.Ordinal)
                {
                    [EnvelopeHeaders.TraceParent] = id,
                    [ActivityHeader] = id,
                },
            }
            : message;

    private static string? SenderOf(OutgoingMessage message) =>
        IsMassTransitTraced ? message.Headers.GetValueOrDefault(EnvelopeHeaders.TraceParent) : null;
}
