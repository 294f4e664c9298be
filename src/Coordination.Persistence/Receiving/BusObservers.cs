using System.Diagnostics.Metrics;
using System.Reflection;
using MassTransit;
using MassTransit.Configuration;
using MassTransit.Logging;
using MassTransit.Util;

namespace Coordination.Persistence;

/// <summary>
/// Finds out whether the application watches MassTransit's pipeline, with an observer or through MassTransit's own spans or metrics. It would
/// miss the messages of batches. MassTransit exposes no list of observers, so they are found by reflection; what is not found counts as in use.
/// </summary>
internal sealed class BusObservers(IHostConfiguration host, ReleaseDefaults? defaults)
{
    private static readonly FieldInfo? ReceiveCounter = typeof(LogContextInstrumentationExtensions).GetField(
        "_receiveTotal",
        BindingFlags.Static | BindingFlags.NonPublic
    );

    private readonly Connectable<IReceiveObserver>? receive = Find<IReceiveObserver>(host, "_receiveObservers");
    private readonly Connectable<IConsumeObserver>? consume = Find<IConsumeObserver>(host, "_consumeObservers");

    // Such an observer can add filters to every endpoint.
    private readonly Connectable<IEndpointConfigurationObserver>? configuration = Find<IEndpointConfigurationObserver>(
        host,
        "_endpointObservable"
    );

    /// <summary>An observer can be connected at any time, so ask for each batch.</summary>
    public bool AreAbsent =>
        receive?.All(static observer => observer is AcknowledgedFailpoint) is true
        && consume is { Count: 0 }
        && configuration is { Count: 0 }
        && (defaults is { BatchesWithTelemetry: true } || HasNoTelemetry);

    private static bool HasNoTelemetry =>
        !DeliverySpan.IsMassTransitTraced
        && ReceiveCounter is not null
        && ReceiveCounter.GetValue(null) is not Instrument { Enabled: true };

    private static Connectable<T>? Find<T>(IHostConfiguration host, string field)
        where T : class =>
        host.GetType().BaseType?.GetField(field, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(host) as Connectable<T>;
}
