using System.Data.Common;
using Coordination.Client;
using Coordination.Persistence;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Hosting;

/// <summary>Logs the process's role, and holds back the start of all services until the server's tables are up to date.</summary>
internal sealed partial class RoleStart(
    CoordinationOptions options,
    bool isTeam,
    StoreDatabase database,
    SchemaMigrator migrator,
    TeamStore teams,
    IHostApplicationLifetime application,
    TimeProvider time,
    ILogger<RoleStart> logger
) : IHostedLifecycleService
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Reminder = TimeSpan.FromSeconds(30);

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var usesBroker = options is { Broker: not null, Role: not CoordinationRole.Client };
        Starting(
            logger,
            options.Role,
            usesBroker ? $"{database.Name}, with the broker {BrokerAddress.Parse(options.Broker)}" : database.Name
        );
        if (!database.IsPostgres)
        {
            return;
        }

        var (reported, reportedAt) = ("it has not answered yet", 0L);
        try
        {
            while (await Detached.Run(() => ObstacleAsync(cancellationToken)) is { } obstacle)
            {
                if (obstacle != reported || time.GetElapsedTime(reportedAt) >= Reminder)
                {
                    Waiting(logger, database.Name, obstacle);
                    (reported, reportedAt) = (obstacle, time.GetTimestamp());
                }

                await Task.Delay(Pause, time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            var message = $"The program was stopped while Coordination was waiting for the {database.Name}: {reported}.";
            throw application.ApplicationStopping.IsCancellationRequested
                ? new StoppedAtStartException(message, cancellationToken).ExitingIfUnhandled()
                : new OperationCanceledException(message, cancellationToken);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns why the process cannot start yet, or null if it can.</summary>
    /// <exception cref="InvalidOperationException">Waiting does not help.</exception>
    private async Task<string?> ObstacleAsync(CancellationToken cancellationToken)
    {
        var migrates = false;
        try
        {
            // A migration must renew the rights of teams, which the tool does.
            migrates = options is { HostsRuns: true, Migrate: true } && (await teams.ListAsync(cancellationToken)).Count == 0;
            if (migrates)
            {
                await migrator.MigrateAsync(progress: null, cancellationToken);
            }

            await migrator.EnsureCurrentAsync(cancellationToken);
            return null;
        }
        catch (SchemaOutdatedException)
        {
            return "its tables are missing or out of date. Run `coordination migrate`"
                + (options.HostsRuns ? "" : ", or start a process in the role Host");
        }
        catch (Exception error) when (Outage.Is(error) || (error.InnerException is DbException inner && Outage.Is(inner)))
        {
            var outage = $"it does not answer ({error.GetBaseException().Message})";
            if (options is { HostsRuns: true, Migrate: true })
            {
                return outage;
            }

            // A process that has nothing to migrate recovers by itself, and must answer its liveness probe meanwhile.
            Waiting(logger, database.Name, outage);
            return null;
        }
        catch (DbException error) when (isTeam && error.SqlState == DatabaseSetup.NotAllowed)
        {
            throw new InvalidOperationException(
                "A team's login may not read all tables that this program has registered. The monitor and the operators' clients need the host's "
                    + "database user, so add them only to a program that has it. Without them, run `coordination migrate` to renew the team's rights.",
                error
            );
        }
        catch (DbException error) when (migrates && error.SqlState == DatabaseSetup.NotAllowed)
        {
            throw new InvalidOperationException(
                $"Coordination cannot migrate the {database.Name}. Run `coordination migrate` with a user that may create tables, then start again.",
                error
            );
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"Coordination cannot use the {database.Name}: {fault}.", error);
        }
    }

    [LoggerMessage(7820, LogLevel.Information, "Coordination runs in the role {Role} on the {Place}")]
    private static partial void Starting(ILogger logger, CoordinationRole role, string place);

    [LoggerMessage(7821, LogLevel.Warning, "Coordination is waiting for the {Database}: {Obstacle}")]
    private static partial void Waiting(ILogger logger, string database, string obstacle);
}
