using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>Warns while agents can impersonate others, in the host's log at each start and on the monitoring page. Embedded mode needs no warning.</summary>
internal sealed partial class OpenDoor(
    KnownTeams teams,
    GuardOptions options,
    IUnitOfWorkFactory units,
    TimeProvider time,
    ILogger<OpenDoor> logger
) : DetachedService
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);
    private volatile string? what;

    /// <summary>The warning, refreshed every minute, or null if each team is restricted to its own rights.</summary>
    public string? What => what;

    public static string? Of(int teams, bool onlyTeams) =>
        onlyTeams ? null
        : teams == 0
            ? "All agents share the host's permissions, so any agent can impersonate another agent or a person. Give every team its own user with `coordination teams add`."
        : "Users that belong to no team can still send any message. Once every agent belongs to a team, set Coordination:Guard:OnlyTeams to true.";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (units.Dialect.IsEmbedded)
        {
            return;
        }

        using var timer = new PeriodicTimer(Every, time);
        do
        {
            try
            {
                var open = Of((await teams.GetAsync(stoppingToken).ConfigureAwait(false)).Count, options.OnlyTeams);
                if (open is not null && open != what)
                {
                    LogOpen(open);
                }

                what = open;
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                // The database is unavailable. Other components report that, and the next poll is in a minute.
            }
        } while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
    }

    [LoggerMessage(3104, LogLevel.Warning, "{What}")]
    private partial void LogOpen(string what);
}
