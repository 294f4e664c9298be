using Microsoft.Extensions.Hosting;

namespace Coordination.AgentFramework;

/// <summary>Stops a program whose durable agent cannot run, before any worker takes a step.</summary>
internal sealed class DurableStartCheck(DurableDefinition definition, IServiceProvider services) : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (await definition.ProblemAsync(services, ProgramDefaults.Of(services)) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
