using Microsoft.Extensions.Hosting;

namespace Coordination.Persistence;

/// <summary>Builds a saga's model beside the rest of the start. EF Core takes most of a second for it, and the first message would wait that long.</summary>
internal sealed class SagaWarmUp<TSaga>(SagaModel<TSaga> model) : IHostedLifecycleService
    where TSaga : class
{
    private Task building = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        building = Task.Factory.StartNew(() => model.Map, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return Task.CompletedTask;
    }

    /// <summary>A model that cannot be built says so to each message that needs it.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken) =>
        await building.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
