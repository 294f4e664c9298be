using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Schedules;

/// <summary>
/// Starts the runs of due schedules. It sleeps until the earliest occurrence, and reads once every 15 seconds to notice changes. Any number of hosts can run it.
/// </summary>
internal sealed partial class ScheduleSweep(
    IUnitOfWorkFactory units,
    ScheduleStore store,
    ScheduleClock clock,
    TimeProvider time,
    ILogger<ScheduleSweep> logger
) : DetachedService
{
    public static readonly TimeSpan Idle = TimeSpan.FromSeconds(15);

    private const int Batch = 100;
    private static readonly TimeSpan WhileLocked = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);

    private readonly ScheduleTable table = new(units.Dialect);

    /// <summary>When this host failed at each broken schedule. It is not stored, because another host may succeed, for example one that has the zone.</summary>
    private readonly Dictionary<Guid, long> broken = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The first pass leaves agents that start with the host time to announce themselves.
        var (delay, hasFailed) = (TimeSpan.FromSeconds(5), false);
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(delay, time, stoppingToken);
                (delay, hasFailed) = (await SweepAsync(stoppingToken), false);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                if (!hasFailed && !IsOfDatabase(error))
                    LogFailed(error);
                (delay, hasFailed) = (Idle, true);
            }
            catch (Exception)
            {
                return;
            }
        }
    }

    /// <summary>Makes one pass, and returns the time until the next.</summary>
    public async Task<TimeSpan> SweepAsync(CancellationToken cancellationToken)
    {
        foreach (var id in broken.Where(one => time.GetElapsedTime(one.Value) >= AfterFailure).Select(one => one.Key).ToList())
            broken.Remove(id);
        var earliest = await table.NextAsync(units, [.. broken.Keys], Batch, cancellationToken);
        if (earliest.Count == 0)
            return Idle;
        var now = await clock.NowAsync(cancellationToken);
        if (earliest[0].NextAt - now is var left && left > TimeSpan.Zero)
            return left < Idle ? TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)) : Idle;
        var hasMoved = false;
        foreach (var (id, tenant, name, nextAt) in earliest.TakeWhile(one => one.NextAt <= now))
        {
            try
            {
                if (await store.AdvanceAsync(id, cancellationToken) is not var (skipped, missed))
                    continue;
                if (skipped > 0)
                    LogSkipped(name, tenant);
                if (missed > 0)
                    LogMissed(name, tenant, missed);
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested && Outage.Is(error))
            {
                // A timeout may concern only this row, which stays first in every pass. In a real outage the next pass fails at its read.
                continue;
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested && !IsOfDatabase(error))
            {
                broken[id] = time.GetTimestamp();
                var cause = error is ArgumentException refused ? Text.Cause(refused) : error.Message;
                if (await units.ExecuteAsync(table.Failed(id, nextAt, cause), cancellationToken) > 0)
                    LogBroken(error, name, tenant);
            }
            hasMoved = true;
        }
        return hasMoved ? TimeSpan.Zero : WhileLocked;
    }

    // Other services report an unavailable or unmigrated database.
    private static bool IsOfDatabase(Exception error) => Outage.Is(error) || DatabaseSetup.FaultOf(error) is not null;

    [LoggerMessage(4430, LogLevel.Warning, "The schedules could not be read; the host tries again every 15 seconds")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(
        4431,
        LogLevel.Error,
        "Schedule {Schedule} of tenant {Tenant} cannot start its run on this host, which tries again every minute"
    )]
    private partial void LogBroken(Exception error, string schedule, string tenant);

    [LoggerMessage(
        4432,
        LogLevel.Warning,
        "Schedule {Schedule} of tenant {Tenant} missed {Missed} occurrence(s), because no host handled them in time"
    )]
    private partial void LogMissed(string schedule, string tenant, long missed);

    [LoggerMessage(
        4433,
        LogLevel.Information,
        "Schedule {Schedule} of tenant {Tenant} skipped an occurrence, because an earlier run has not ended"
    )]
    private partial void LogSkipped(string schedule, string tenant);
}
