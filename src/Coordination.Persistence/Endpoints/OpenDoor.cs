using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>What agents may still do in another's name: said in the log at each start of a host, and on the page. Where one process has everything to itself there is nothing to say.</summary>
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

    /// <summary>For a person, as of the last minute; null where each team is kept to its own.</summary>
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
                // The database is away: others say so, and in a minute it is looked again.
            }
        } while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
    }

    [LoggerMessage(3104, LogLevel.Warning, "{What}")]
    private partial void LogOpen(string what);
}
