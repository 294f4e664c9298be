using System.Collections.Concurrent;
using MassTransit;
using MassTransit.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>The endpoints of this process, built once from its <see cref="IEndpointContribution"/>s. MassTransit builds their receive pipes, but
/// our own loop receives the messages.</summary>
internal sealed class LocalEndpoints(IServiceProvider services)
{
    private readonly ConcurrentDictionary<string, LocalEndpoint> endpoints = new(StringComparer.Ordinal);
    private volatile bool closed;
    private volatile bool declared;
    private bool built;

    public IReadOnlyCollection<LocalEndpoint> All => [.. endpoints.Values];

    /// <summary>The endpoint, if it is in this process and takes messages; null otherwise.</summary>
    public LocalEndpoint? Find(string name) => closed ? null : endpoints.GetValueOrDefault(name);

    /// <summary>Whether declaring their queues was attempted, so that messages sent to them are routed or wait with a recorded reason.</summary>
    public bool AreDeclared
    {
        get => declared;
        set => declared = value;
    }

    /// <summary>Stops in-process delivery.</summary>
    public void Close() => closed = true;

    public bool IsClosed => closed;

    /// <summary>Builds the endpoints once, and validates their configuration.</summary>
    /// <exception cref="ConfigurationException">An endpoint's configuration is not valid.</exception>
    public void Build()
    {
        if (built)
        {
            return;
        }

        built = true;
        var units = services.GetRequiredService<IUnitOfWorkFactory>();
        var logger = services.GetRequiredService<ILogger<LocalEndpoint>>();
        var host = services.GetRequiredService<OwnBus>().Instance.HostConfiguration;
        var context = services.GetRequiredService<OwnBus>().Context;
        var handsOver = services.GetRequiredService<IOptions<OutboxOptions>>().Value.HandOver;
        foreach (var contribution in services.GetServices<IEndpointContribution>())
        {
            if (endpoints.ContainsKey(contribution.Name))
            {
                throw new ConfigurationException(
                    $"There are two endpoints named {contribution.Name}: put their consumers and sagas into one."
                );
            }

            if (contribution.ConcurrentMessageLimit < 1)
            {
                throw new ConfigurationException(
                    $"Endpoint {contribution.Name} handles {contribution.ConcurrentMessageLimit} messages at a time; it must be 1 or more."
                );
            }

            var configuration = host.CreateReceiveEndpointConfiguration(
                contribution.Name,
                endpoint =>
                {
                    endpoint.ConfigureConsumeTopology = false;
                    RabbitMqTopology.Configure(endpoint, services.GetService<RabbitMqOptions>());
                    endpoint.ConfigureReceive(pipe => pipe.UseFilter(new ReturnAtDisposal(services)));
                    if (contribution.IsGuarded)
                    {
                        endpoint.UseCoordinationPipeline(context);
                    }
                    else
                    {
                        endpoint.UsePlainPipeline(context);
                    }

                    contribution.Configure(context, endpoint);
                }
            );
            var faults = configuration.Validate().Where(result => result.Disposition == ValidationResultDisposition.Failure).ToList();
            if (faults.Count > 0)
            {
                throw new ConfigurationException(
                    $"Endpoint {contribution.Name} is not valid: {string.Join("; ", faults.Select(fault => $"{fault.Key} {fault.Message}"))}"
                );
            }

            endpoints[contribution.Name] = new LocalEndpoint(
                contribution.Name,
                contribution.ConcurrentMessageLimit,
                contribution.PrefetchCount,
                contribution.BeginsEarly,
                configuration.CreateReceiveEndpointContext(),
                units,
                services.GetRequiredService<TimeProvider>(),
                logger
            )
            {
                KeepsOrder = contribution.ConcurrentMessageLimit == 1 && !handsOver,
                IsHostDisposed = services.IsDisposed,
                Loop = LoopOf(contribution, units, host),
                ExtraMessages = () => contribution.ExtraMessages,
            };
        }
    }

    /// <summary>SQLite groups commits by itself, and an endpoint that handles one message at a time has no batches.</summary>
    private BatchLoop? LoopOf(IEndpointContribution contribution, IUnitOfWorkFactory units, IHostConfiguration host) =>
        units is PostgresStore { Options.MostInCommit: > 1 } store
        && contribution.ConcurrentMessageLimit > 1
        && contribution.CreateBatchHandler(services) is { } handler
            ? ActivatorUtilities.CreateInstance<BatchLoop>(
                services,
                handler,
                new BusObservers(host, services.GetService<ReleaseDefaults>()),
                store
            )
            : null;
}
