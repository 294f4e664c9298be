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
    /// <param name="name">The backend.</param>
    /// <param name="refresh">Waits for a new pass in any case.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async ValueTask<LocalBackend> UseAsync(string name, bool refresh, CancellationToken cancellationToken)
    {
        Loop? loop;
        Task ready;
        lock (loops)
        {
            if (!loops.TryGetValue(name, out loop))
            {
                var backend = backends.GetOrAdd(
                    name,
                    _ => new LocalBackend(name, inCode.GetValueOrDefault(name), options.OutageAllowance, time)
                );
                var started = loops[name] = loop = new Loop(backend);
                loop.Running = Detached.Run(() => RunAsync(started, stopped.Token));
            }

            loop.UsedAt = time.GetTimestamp();
            ready = loop.IsCurrent && !refresh ? Task.CompletedTask : Task.WhenAny(loop.NextPass(), loop.Running);
        }

        await ready.WaitAsync(cancellationToken);
        return loop.Backend;
    }

    /// <summary>Ends the loops with a last report that returns this process's permits. Call it when no attempt runs any more.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        List<Loop> ending;
        lock (loops)
        {
            ending = [.. loops.Values];
        }

        await stopped.CancelAsync();
        await Task.WhenAll(ending.Select(loop => loop.Running));
        await Task.WhenAll(ending.Select(loop => TryPassAsync(loop, isLeaving: true, cancellationToken)));
    }

    public void Dispose() => stopped.Cancel();

    private async Task RunAsync(Loop loop, CancellationToken stop)
    {
        loop.Backend.NeedsSync += loop.Wake;
        for (var hasLeft = false; !hasLeft && !stop.IsCancellationRequested; )
        {
            bool isLeaving;
            (TaskCompletionSource Passed, Task Woken) pass;
            lock (loops)
            {
                // A call that comes while the process returns its permits waits for the pass after this one.
                isLeaving = IsUnused(loop);
                loop.IsCurrent &= !isLeaving;
                pass = loop.StartPass(isFirst: !loop.IsCurrent && !isLeaving);
            }

            await TryPassAsync(loop, isLeaving, stop);
            lock (loops)
            {
                loop.IsCurrent = !isLeaving;
                hasLeft = isLeaving && IsUnused(loop) && loops.Remove(loop.Backend.Name);
            }

            pass.Passed.SetResult();
            if (!isLeaving)
            {
                await Task.WhenAny(Task.Delay(MinInterval, time, stop));
                await Task.WhenAny(pass.Woken, Task.Delay((Interval - MinInterval) * (0.8 + 0.4 * jitter()), time, stop));
            }
        }

        loop.Backend.NeedsSync -= loop.Wake;
    }

    private bool IsUnused(Loop loop)
    {
        loop.UsedAt = loop.Backend.IsIdle ? loop.UsedAt : time.GetTimestamp();
        return time.GetElapsedTime(loop.UsedAt) > IdleAfter;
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
        private TaskCompletionSource next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Task first = Task.CompletedTask;

        public LocalBackend Backend => backend;

        public Task Running { get; set; } = Task.CompletedTask;

        /// <summary>Whether a pass has ended since the process joined.</summary>
        public bool IsCurrent { get; set; }

        public long UsedAt { get; set; }

        public bool IsFailing { get; set; }

        public void Wake() => Volatile.Read(ref woken).TrySetResult();

        /// <summary>Completes with the first pass while that one runs, and otherwise with a pass that has not started yet.</summary>
        public Task NextPass()
        {
            if (!first.IsCompleted)
            {
                return first;
            }

            Wake();
            return next.Task;
        }

        public (TaskCompletionSource Passed, Task Woken) StartPass(bool isFirst)
        {
            var passed = next;
            (first, next) = (isFirst ? passed.Task : first, new(TaskCreationOptions.RunContinuationsAsynchronously));
            Volatile.Write(ref woken, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return (passed, woken.Task);
        }
    }
}
