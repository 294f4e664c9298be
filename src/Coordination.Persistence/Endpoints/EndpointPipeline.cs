using System.ComponentModel;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Persistence;

/// <summary>The pipeline that every incoming message passes through.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EndpointPipeline
{
    /// <summary>Descriptions of the pipeline's stages, in order, as the program prints them.</summary>
    public static IReadOnlyList<PipelineStep> Steps { get; } =
    [
        new(
            "Guard",
            "sender, addresses, size, contract, version, JSON, rules, envelope, deadline, hops, deliveries; a message that fails a check is dead-lettered before the handler runs"
        ),
        new("ParkSkipped", "a known message at the wrong endpoint is dead-lettered"),
        new("ParkFaulted", "if the handler fails permanently, the message is dead-lettered with a reason code and an incident id"),
        new("WaitForDatabase", "while the database is unavailable, the message waits and is retried for up to 20 minutes"),
        new("RetryConflict", "a message that conflicts with another on the same rows is retried immediately, up to 8 times"),
        new("OutboxScheduler", "timers of the handler become outbox rows with a due time"),
        new(
            "UnitOfWork",
            "collects the handler's state, outgoing messages and timers; a redelivered message is first checked against the inbox"
        ),
        new("Handler", "saga or consumer"),
        new(
            "Commit",
            "writes the inbox row and the collected changes in one round trip, batched with concurrent commits; a duplicate has no effect; then the messages are sent"
        ),
    ];

    /// <summary>Puts the pipeline around everything that is configured on the endpoint after it.</summary>
    internal static void UseCoordinationPipeline(this IReceiveEndpointConfigurator endpoint, IBusRegistrationContext context)
    {
        endpoint.ConfigureReceive(pipe => pipe.UseFilter(context.GetRequiredService<Guard>()));
        endpoint.UsePlainPipeline(context);
    }

    /// <summary>Adds the pipeline without the guard, for messages that are not Coordination contracts.</summary>
    internal static void UsePlainPipeline(this IReceiveEndpointConfigurator endpoint, IBusRegistrationContext context)
    {
        endpoint.ConfigureDeadLetter(pipe => pipe.UseFilter(new ParkSkipped(context.GetRequiredService<Parking>())));
        endpoint.ConfigureError(pipe => pipe.UseFilter(context.GetRequiredService<ParkFaulted>()));
        endpoint.PublishFaults = false;
        endpoint.UseCoordinationOutbox(context);
    }

    /// <summary>
    /// Retries, scheduler and unit of work for an endpoint of a plain MassTransit program; call it before the consumers and sagas are configured, as
    /// <c>UseEntityFrameworkOutbox</c>.
    /// </summary>
    public static void UseCoordinationOutbox(this IReceiveEndpointConfigurator endpoint, IRegistrationContext context)
    {
        endpoint.UseMessageRetry(retry =>
        {
            retry.Handle<Exception>(Faults.IsDatabaseAway);
            retry.Exponential(260, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(200));
        });
        endpoint.UseMessageRetry(retry =>
        {
            retry.Handle<Exception>(Faults.IsConflict);
            retry.Intervals(5, 10, 20, 50, 100, 200, 500, 1_000);
        });
        ((IPipeConfigurator<ConsumeContext>)endpoint).UseFilter(new OutboxSchedulerFilter(context.GetRequiredService<ITimers>()));

        var observer = new UnitOfWorkObserver(endpoint, context);
        endpoint.ConnectConsumerConfigurationObserver(observer);
        endpoint.ConnectSagaConfigurationObserver(observer);
    }
}

/// <summary>The name and description of a stage of the consume pipeline.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PipelineStep(string Name, string What);
