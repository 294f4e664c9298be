using System.ComponentModel;
using System.Diagnostics;
using Coordination.Contracts;

namespace Coordination.Persistence;

/// <summary>Creates the envelopes of this process's messages: it sets sender and cause, decrements the hop count and propagates the trace.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EnvelopeFactory(Sender self, TimeProvider clock)
{
    /// <summary>The sender identity of this process.</summary>
    public Sender Self { get; } = self;

    /// <summary>The first message of a transaction.</summary>
    public Envelope Root(Guid transactionId, string tenant = Envelope.DefaultTenant) =>
        Stamp(
            new Envelope
            {
                MessageId = default,
                TransactionId = transactionId,
                Sender = Self,
                SentAt = default,
                Tenant = tenant,
            }
        );

    /// <summary>A message caused by another: same transaction, tenant, budget and conversation, one hop less.</summary>
    public Envelope CausedBy(Envelope cause) =>
        Stamp(cause with { CausationId = cause.MessageId, HopsLeft = Math.Max(0, cause.HopsLeft - 1), Deadline = null });

    /// <summary>
    /// Without a listener, ASP.NET Core starts an unrecorded activity for its logs. No sampler has decided that, so it must not keep the run from being traced.
    /// </summary>
    private static Activity? Parent =>
        Activity.Current is { Recorded: false } current
        && RootOf(current) is { OperationName: "Microsoft.AspNetCore.Hosting.HttpRequestIn", Source.Name: "", ParentId: null }
            ? null
            : Activity.Current;

    private static Activity RootOf(Activity activity) => activity.Parent is { } parent ? RootOf(parent) : activity;

    private Envelope Stamp(Envelope envelope) =>
        envelope with
        {
            MessageId = Guid.CreateVersion7(clock.GetUtcNow()),
            Sender = Self,
            SentAt = clock.GetUtcNow(),
            TraceParent = Parent?.Id ?? envelope.TraceParent,
            TraceState = Parent?.TraceStateString ?? envelope.TraceState,
        };
}
