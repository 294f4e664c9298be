using Coordination.Persistence;

namespace Coordination.Host.Serving;

/// <summary>Refreshes some of the <see cref="WorkGauges"/> while an exporter observes them. It reads for at most a twentieth of the time.</summary>
internal sealed partial class WorkReporter(WorkGauges gauges, Func<CancellationToken, Task> refresh, ILogger<WorkReporter> logger)
    : PeriodicService(TimeSpan.FromSeconds(5), TimeProvider.System)
{
    private const int PauseFactor = 19;

    protected override bool StartsAtOnce => true;

    /// <summary>Each reading has its own loop, so that a slow one does not delay an autoscaler.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<WorkGauges>();
        Add(async (target, queries, stop) => target.Update(await WaitingWork.ReadAsync(queries, stop)));
        Add(async (target, queries, stop) => target.UpdateBacklog(await StepBacklog.ReadAsync(queries, stop)));
        Add(async (target, queries, stop) => target.UpdateStuck(await WaitingWork.CountStuckAsync(queries, stop)));

        void Add(Func<WorkGauges, IQueries, CancellationToken, Task> read) =>
            services.AddSingleton<IHostedService>(all =>
            {
                var (target, queries) = (
                    all.GetRequiredService<WorkGauges>(),
                    new StoreQueries(all.GetRequiredService<IUnitOfWorkFactory>())
                );
                return new WorkReporter(target, stop => read(target, queries, stop), all.GetRequiredService<ILogger<WorkReporter>>());
            });
    }

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        if (!gauges.IsObserved)
            return;
        var started = Time.GetTimestamp();
        await refresh(cancellationToken);
        await Task.Delay(Time.GetElapsedTime(started) * PauseFactor, Time, cancellationToken);
    }

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        if (!isRepeated)
            LogFailed(error);
    }

    [LoggerMessage(7312, LogLevel.Warning, "Reading the waiting work failed; its gauges keep the last values")]
    private partial void LogFailed(Exception error);
}
