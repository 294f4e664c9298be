using System.Globalization;
using Coordination.Sagas.Schedules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Monitor.Tests.Schedules;

/// <summary>A fake clock for schedules. The hosts' loops sleep on <see cref="Timers"/>, so they make a pass only when a test wants one.</summary>
internal sealed class ManualSchedules() : ScheduleClock(null!)
{
    private long ticks;

    public FakeTimeProvider Timers { get; } = new();

    public DateTimeOffset Now
    {
        get => new(Interlocked.Read(ref ticks), TimeSpan.Zero);
        set => Interlocked.Exchange(ref ticks, value.UtcTicks);
    }

    public static DateTimeOffset At(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);

    public override ValueTask<DateTimeOffset> NowAsync(CancellationToken cancellationToken) => ValueTask.FromResult(Now);

    /// <summary>Returns a sweep with the host's services, which knows of no earlier failure.</summary>
    public ScheduleSweep SweepOf(MonitorHost host) =>
        new(host.Units, host.Get<ScheduleStore>(), this, Timers, NullLogger<ScheduleSweep>.Instance);

    public void Install(HostSetting setting)
    {
        setting.Services = services =>
            services.AddSingleton<ScheduleClock>(this).AddSingleton(all => ActivatorUtilities.CreateInstance<ScheduleSweep>(all, Timers));
        setting.Monitor = monitor =>
            monitor.TenantsOf = user =>
                user.Claims.Where(claim => claim.Value.StartsWith("of:", StringComparison.Ordinal)).Select(claim => claim.Value[3..]);
    }
}
