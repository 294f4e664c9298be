using System.Diagnostics;
using Coordination.Contracts;

namespace Coordination.Persistence;

/// <summary>
/// The span in which a run or a ballot handles a message. It is always in the trace of that run or ballot. A message from another trace, such as a
/// person's answer or a cancellation, becomes a link.
/// </summary>
internal static class SagaSpan
{
    /// <param name="endpoint">The saga's endpoint.</param>
    /// <param name="message">The contract.</param>
    /// <param name="cause">Its envelope.</param>
    /// <param name="own">The saga's stored <c>traceparent</c>; null if it has none yet.</param>
    /// <param name="id">The attribute that identifies the saga.</param>
    public static Activity? Start(string endpoint, object message, Envelope cause, string? own, (string Name, Guid Value) id)
    {
        if (!Spans.Source.HasListeners() || Spans.Skips(own))
        {
            return null;
        }

        var (sender, saga) = (Spans.ContextOf(cause.TraceParent, cause.TraceState), Spans.ContextOf(own));
        var parent = saga == default || saga.TraceId == sender.TraceId ? sender : saga;
        ActivityLink[]? links = sender != default && parent != sender ? [new(sender)] : null;
        if (Activity.Current is { } current && current.TraceId == parent.TraceId)
        {
            // The transport's span is the nearer parent.
            parent = default;
        }
        else
        {
            Activity.Current = null;
        }

        var span = Spans.Source.StartActivity("process " + ContractCatalog.Of(message).Id, ActivityKind.Consumer, parent, links: links);
        if (span is { IsAllDataRequested: true })
        {
            Spans.NoteCollected(span, own ?? cause.TraceParent);
            span.SetMessaging(Spans.OwnSystem, "process", "process", endpoint, cause.MessageId);
            span.SetTag(id.Name, id.Value);
        }

        return span;
    }
}
