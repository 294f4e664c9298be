using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Keeps this process's backends in step with the other workers of its team. While a backend is in use, a loop reads its shared state twice a second, applies
/// this process's report, and stores the result by compare-and-swap. Without the database, the last grant stands.
/// </summary>
internal sealed class BackendSync(
    BackendStore store,
    IEnumerable<BackendInCode> declared,
    WorkerIdentity identity,
    WorkerOptions options,
    TimeProvider time,
    Func<double> jitter,
    ILogger<BackendSync> logger
) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The shortest time between two passes, however many calls ask for one.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How often a process writes although nothing limits its calls.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(3);

    /// <summary>The loop ends after this time without a call, and the next call waits for a new loop's first pass.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PassTimeout = TimeSpan.FromSeconds(5);
    private const int MaxConflicts = 10;

    private readonly Dictionary<string, BackendSettings> inCode = declared.ToDictionary(
        one => one.Name,
        one => one.Settings,
        StringComparer.Ordinal
    );
    private readonly Dictionary<string, Loop> loops = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, LocalBackend> backends = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stopped = new();

    public bool LearnsRateLimits => options.LearnRateLimits;

    public IEnumerable<string> Declared => inCode.Keys;

    public bool IsDeclaredInCode(string name) => inCode.ContainsKey(name);

    /// <summary>Returns a backend with a current grant. Only the first call after an idle time waits for the database, and for one pass at most.</summary>
    public async ValueTask<LocalBackend> UseAsync(string name, CancellationToken cancellationToken)
    {
        Loop? loop;
        lock (loops)
        {
            if (!loops.TryGetValue(name, out loop))
            {
                var backend = backends.GetOrAdd(
                    name,
                    _ => new LocalBackend(name, inCode.GetValueOrDefault(name), options.OutageAllowance, time)
                );
                var started = loops[name] = loop = new Loop(backend);
                _ = Detached.Run(() => RunAsync(started, stopped.Token));
            }

            loop.UsedAt = time.GetTimestamp();
        }

        await loop.FirstPass.Task.WaitAsync(cancellationToken);
        return loop.Backend;
    }

    public void Dispose()
    {
        if (!stopped.IsCancellationRequested)
        {
            stopped.Cancel();
            stopped.Dispose();
        }
    }

    private async Task RunAsync(Loop loop, CancellationToken stop)
    {
        loop.Backend.NeedsSync += loop.Wake;
        while (!stop.IsCancellationRequested)
        {
            var isLeaving = IsUnused(loop);
            var woken = loop.NextWake();
            await TryPassAsync(loop, isLeaving, stop);
            lock (loops)
            {
                // A call that came during the last pass has replaced this signal, and waits for the next pass.
                if (isLeaving && IsUnused(loop))
                {
                    loops.Remove(loop.Backend.Name);
                    break;
                }
            }

            if (!isLeaving)
            {
                loop.FirstPass.TrySetResult();
                await Task.WhenAny(Task.Delay(MinInterval, time, stop));
                await Task.WhenAny(woken, Task.Delay((Interval - MinInterval) * (0.8 + 0.4 * jitter()), time, stop));
            }
        }

        loop.Backend.NeedsSync -= loop.Wake;
        loop.FirstPass.TrySetResult();
    }

    /// <summary>Whether the loop should end. From then on, a new call waits for another pass, because the process is about to return its permits.</summary>
    private bool IsUnused(Loop loop)
    {
        lock (loops)
        {
            if (!loop.Backend.IsIdle)
            {
                loop.UsedAt = time.GetTimestamp();
            }

            var isUnused = time.GetElapsedTime(loop.UsedAt) > IdleAfter;
            loop.FirstPass =
                isUnused && loop.FirstPass.Task.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : loop.FirstPass;
            return isUnused;
        }
    }

    private async Task TryPassAsync(Loop loop, bool isLeaving, CancellationToken stop)
    {
        try
        {
            using var timeout = new CancellationTokenSource(PassTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
            await PassAsync(loop, isLeaving, either.Token);
            loop.IsFailing = false;
        }
        catch (Exception error)
        {
            if (!loop.IsFailing && !stop.IsCancellationRequested)
            {
                var fault = DatabaseSetup.FaultOf(error);
                logger.BackendSyncFailed(fault is null ? error : null, loop.Backend.Name, fault ?? "the database did not answer");
            }

            loop.IsFailing = true;
            // Pauses and cooldowns end by time.
            loop.Backend.Advance();
        }
    }

    private async Task PassAsync(Loop loop, bool isLeaving, CancellationToken cancellationToken)
    {
        var (backend, process) = (loop.Backend, identity.Owner);
        BackendReport? report = null;
        for (var conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            var row = await store.ReadAsync(backend.Name, cancellationToken);
            var read = (row.Now, time.GetTimestamp());
            var settings = row.Set?.Over(inCode.GetValueOrDefault(backend.Name)) ?? inCode.GetValueOrDefault(backend.Name);
            if (report is null && !isLeaving && !MustWrite(backend, row, settings))
            {
                backend.Accept(BackendGrant.Of(row.State, settings, process), default, process, read);
                return;
            }

            report ??= backend.Report(process) with { IsAlone = store.IsEmbedded, IsLeaving = isLeaving };
            var decision = BackendRules.Apply(row, report);
            if (
                (settings is null && !IsEndpoint(backend))
                || await store.TryWriteAsync(backend.Name, row.Version, decision, cancellationToken)
            )
            {
                var grant = BackendGrant.Of(decision.State, settings, process);
                logger.BreakersChanged(backend.Name, backend.Grant.Open, grant.Open);
                backend.Accept(grant, decision.Credit, process, read);
                if (grant.Permits < report.Permits)
                {
                    // Other processes get the revoked permits once this one confirms that it has given them up.
                    loop.Wake();
                }

                return;
            }
        }
    }

    private static bool IsEndpoint(LocalBackend backend) =>
        backend.Name.StartsWith(BackendSettings.EndpointPrefix, StringComparison.Ordinal);

    /// <summary>Workers only read about a tool's undeclared backend. An undeclared endpoint that refuses nothing needs no more than a heartbeat.</summary>
    private bool MustWrite(LocalBackend backend, BackendRow row, BackendSettings? settings) =>
        settings is not null
        || (
            IsEndpoint(backend)
            && (
                row.State.Limit.Value is not null
                || row.State.Limit.RefusedSince is not null
                || row.State.Limit.PausedUntil > row.Now - BackendRules.RecentPeriod
                || backend.HasUnreportedRefusal
                || !(row.Now - row.State.Members.GetValueOrDefault(identity.Owner)?.ReportedAt < Heartbeat)
            )
        );

    private sealed class Loop(LocalBackend backend)
    {
        private TaskCompletionSource woken = new();

        public LocalBackend Backend => backend;

        public TaskCompletionSource FirstPass { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long UsedAt { get; set; }

        public bool IsFailing { get; set; }

        public void Wake() => Volatile.Read(ref woken).TrySetResult();

        public Task NextWake()
        {
            Volatile.Write(ref woken, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return woken.Task;
        }
    }
}
