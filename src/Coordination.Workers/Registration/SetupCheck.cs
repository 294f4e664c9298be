using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Reports at startup what a worker's registration lacks. It does not throw, because the rest of the program can work without it.</summary>
internal sealed class SetupCheck(
    IEnumerable<AgentRegistration> agents,
    IUnitOfWorkFactory units,
    IServiceProvider services,
    ILogger<SetupCheck> logger
) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (
            units.Dialect.IsEmbedded
            && agents.Any(agent => !agent.Votes)
            && services.GetServices<IEndpointContribution>().All(endpoint => endpoint.Name != Wire.RunsEndpoint)
        )
        {
            logger.RunsNotHosted();
        }

        foreach (var agent in agents.Where(agent => agent.UsesConstructor()))
        {
            foreach (var dependency in MissingDependencies(agent.Class))
            {
                logger.DependencyMissing(agent.Type, dependency.FullName);
            }
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>It creates nothing, because a constructor may have side effects. Keyed services are not checked.</summary>
    private IEnumerable<Type> MissingDependencies(Type agent) =>
        agent.GetConstructors() is [var only] && services.GetService<IServiceProviderIsService>() is { } container
            ? only.GetParameters()
                .Where(parameter => !parameter.HasDefaultValue && !parameter.IsDefined(typeof(FromKeyedServicesAttribute), inherit: true))
                .Select(parameter => parameter.ParameterType)
                .Where(type => !container.IsService(type))
            : [];
}
