using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Takes over claims that no worker is executing (their worker crashed, released them, had no slot or was incompatible). One poll covers all agent types, so that an idle
/// process queries once a second. Each type then recovers separately. A takeover queues for its slot with new deliveries, so that neither starves the other.
/// </summary>
internal sealed class ClaimRecovery(
    IEnumerable<AgentRegistration> agents,
    ClaimStore claims,
    AttemptRunner runner,
    RunningAttempts running,
    EmbeddedStart embedded,
    WorkerStop stop,
    Suspects suspects,
    EndsHere ends,
    PausedSteps held,
    KnownBudgets budgets,
    WorkerMetrics metrics,
    WorkerOptions options,
    TimeProvider time,
    Func<double> jitter,
    ILogger<ClaimRecovery> logger
) : DetachedService
{
    private const int CleanBatch = 1_000;
    private const int MaxDoublings = 3;
    private const int PicksPerCount = 16;
    private static readonly TimeSpan CleanEvery = TimeSpan.FromMinutes(10);
    private static readonly Waiting[] InTurns = [Waiting.Free];
    private static readonly Waiting[] OfAllKinds = [Waiting.Free, Waiting.Incompatible, Waiting.Suspect];

    /// <summary>The claims that are in no lane, and that a backlog would therefore starve.</summary>
    private static readonly Waiting[] OutsideLanes = [Waiting.Abandoned, Waiting.Incompatible, Waiting.Suspect];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, stop.Token);
        var watched = agents.ToList();
        await Task.WhenAll(watched.Count == 0 ? Task.CompletedTask : WatchAsync(watched, either.Token), CleanAsync(either.Token));
    }

    private async Task WatchAsync(IReadOnlyList<AgentRegistration> watched, CancellationToken cancellationToken)
    {
        await embedded.ReleasedAsync(cancellationToken);
        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ends.Woken += () => Volatile.Read(ref woken).TrySetResult();
        var recovering = watched.ToDictionary(agent => agent, _ => Task.CompletedTask);
        // A recovery that was under way at a wake-up may have polled before it. Its end triggers another poll.
        var overtaken = new HashSet<AgentRegistration>();
        var wasWoken = false;
        var failures = 0;
        var wasUnavailable = false;
        string? told = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            var free = watched.Where(agent => recovering[agent].IsCompleted).ToList();
            overtaken.UnionWith(wasWoken ? watched : []);
            overtaken.ExceptWith(free);
            try
            {
                await held.ReleaseAsync(cancellationToken);
                await budgets.PollAsync(cancellationToken);
                var available = free.Count == 0 || stop.IsPaused ? [] : await claims.AvailableAsync(free, cancellationToken);
                if (wasUnavailable)
                {
                    // Other workers lost the database too and are reconnecting. Let them renew or release their claims, so that these do not count as crashes.
                    wasUnavailable = false;
                    await PauseAsync(options.LeaseTtl / 6, cancellationToken);
                    continue;
                }

                free.ForEach(agent => agent.Slots.AreBehind = false);
                foreach (var agent in available)
                {
                    recovering[agent] = RecoverAsync(agent, cancellationToken);
                }

                foreach (var agent in watched)
                {
                    await LendSlotsAsync(agent, cancellationToken);
                }

                failures = 0;
                told = null;
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested && DatabaseSetup.FaultOf(exception) is { } fault)
            {
                failures = MaxDoublings;
                if (fault != told)
                {
                    told = fault;
                    logger.CannotWork(fault);
                }
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                (failures, wasUnavailable) = (Math.Min(failures + 1, MaxDoublings), true);
                logger.RecoveryFailed(exception, string.Join(", ", free.Select(agent => agent.Type)));
            }
            catch (OperationCanceledException)
            {
                break;
            }

            // Jitter keeps processes from polling together. The interval grows while the database is unavailable.
            await Task.WhenAny([
                Volatile.Read(ref woken).Task,
                PauseAsync(Backoff.After(failures, options.PollInterval, TimeSpan.MaxValue) * (0.75 + jitter() / 2), cancellationToken),
                .. overtaken.Select(agent => recovering[agent]),
            ]);
            wasWoken = woken.Task.IsCompleted;
            if (wasWoken)
            {
                // A wake-up from here on triggers another poll after the next one.
                Volatile.Write(ref woken, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            }
        }

        await Task.WhenAll(recovering.Values);
    }

    private async Task RecoverAsync(AgentRegistration agent, CancellationToken cancellationToken)
    {
        agent.Slots.AreRefilled = true;
        try
        {
            var (lookedOutsideAt, foundOutside) = (time.GetTimestamp(), false);
            var more = await RecoverOnceAsync(agent, cancellationToken);
            for (var picks = 1; more; picks++)
            {
                // This search reads the whole backlog, so it is rare. While it finds claims, they alternate with the lanes.
                if (agent.Slots.AreBehind && (foundOutside || time.GetElapsedTime(lookedOutsideAt) > options.LeaseTtl / 3))
                {
                    foundOutside = await TakeAsync(agent, agent.Slots.Count, OutsideLanes, cancellationToken);
                    lookedOutsideAt = time.GetTimestamp();
                }

                // Behind a backlog, a pick that comes up short tells as much as a count before every pick.
                var skipsCount = agent.Slots.AreBehind && picks % PicksPerCount != 0;
                more =
                    (skipsCount && await TakeAsync(agent, agent.Slots.Count, OfAllKinds, cancellationToken))
                    || await RecoverOnceAsync(agent, cancellationToken);
            }
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            logger.RecoveryFailed(exception, agent.Type);
        }
        catch (OperationCanceledException)
        {
            // The process is shutting down.
        }
        finally
        {
            agent.Slots.AreRefilled = false;
        }
    }

    /// <summary>True when there may be more to take over at once.</summary>
    internal async Task<bool> RecoverOnceAsync(AgentRegistration agent, CancellationToken cancellationToken)
    {
        var available = await claims.CountAvailableAsync(agent, agent.Slots.Count, cancellationToken);
        agent.Slots.AreBehind = available > agent.Slots.Free;
        return available > 0 && await TakeAsync(agent, available, OfAllKinds, cancellationToken);
    }

    /// <summary>
    /// Continues the turns with slots that a backend withholds, while a lane waits that has no step here. A few long steps of one customer would otherwise keep
    /// all others from the queue for permits. It stops when the lanes in the slots outnumber the steps that the backend allows.
    /// </summary>
    private async Task LendSlotsAsync(AgentRegistration agent, CancellationToken cancellationToken)
    {
        for (var picks = 0; picks < LaneCursors.Round && !stop.IsPaused && agent.Slots is { AreBehind: true, Cap: { } cap }; picks++)
        {
            var here = running.All.Where(attempt => attempt.Agent.Slots == agent.Slots).Select(attempt => attempt.Claim.Lane).ToHashSet();
            var hasRoom = here.Count > 0 && here.Count <= cap;
            if (!hasRoom || !await claims.HasOtherLaneAsync(agent, here, cancellationToken) || !agent.Slots.TryTakeWithheld())
            {
                return;
            }

            await FillAsync(agent, taken: 1, InTurns, cancellationToken);
        }
    }

    /// <summary>Waits for a slot and starts up to <paramref name="available"/> claims. True when every slot that was free has one.</summary>
    private async Task<bool> TakeAsync(AgentRegistration agent, int available, Waiting[] kinds, CancellationToken cancellationToken)
    {
        if (agent.Slots is { AreBehind: true, AreAllWorking: true, WereReportedFull: false })
        {
            agent.Slots.WereReportedFull = true;
            logger.SlotsAreFull(agent.Type, agent.Slots.Count);
        }

        await agent.Slots.WaitAsync(cancellationToken);
        if (stop.IsPaused)
        {
            agent.Slots.Release();
            return false;
        }

        var taken = 1;
        while (taken < available && agent.Slots.TryTake())
        {
            taken++;
        }

        return await FillAsync(agent, taken, kinds, cancellationToken);
    }

    /// <summary>Starts claims of these kinds in the slots that the caller has taken, and releases the rest. True when every slot has one.</summary>
    private async Task<bool> FillAsync(AgentRegistration agent, int taken, Waiting[] kinds, CancellationToken cancellationToken)
    {
        var started = 0;
        var entered = false;
        try
        {
            foreach (var kind in kinds.TakeWhile(_ => started < taken))
            {
                if (kind != Waiting.Suspect)
                {
                    await StartAsync(taken - started, kind);
                }
                else if (entered = suspects.TryEnter())
                {
                    await StartAsync(1, kind);
                }
            }
        }
        finally
        {
            if (entered)
            {
                suspects.Leave();
            }

            for (var unused = started; unused < taken; unused++)
            {
                agent.Slots.Release();
            }
        }

        return started == taken;

        async Task StartAsync(int most, Waiting which)
        {
            var claimed = await claims.TakeOverAsync(agent, most, which, cancellationToken);
            foreach (var claim in await held.InTimeAsync(claimed, cancellationToken))
            {
                Report(agent, claim);
                started++;
                // From here on the attempt releases the slot and, if it is a suspect, the suspects' lock.
                entered &= !claim.Alone;
                runner.Start(which == Waiting.Incompatible ? agent : agent.VersionFor(claim.Command), claim);
            }
        }
    }

    private void Report(AgentRegistration agent, StepClaim claim)
    {
        var isFirst = claim.Epoch == 1;
        if (isFirst)
        {
            logger.TakenFromBacklog(agent.Type, claim.Command.StepId, claim.Command.RunId);
        }
        else
        {
            logger.TakenOver(agent.Type, claim.Command.StepId, claim.Command.RunId, claim.Epoch, claim.Crashes);
        }

        // Every locked step starts as a stored claim, however idle the workers are.
        if (!isFirst || claim.Command.FencingToken is null)
        {
            metrics.Recovered(agent.Type);
        }
    }

    private async Task CleanAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            await PauseAsync(CleanEvery * (0.5 + jitter()), cancellationToken);
            try
            {
                while (await claims.CleanAsync(options.KeepClosedClaims, CleanBatch, cancellationToken) == CleanBatch)
                {
                    logger.ClaimsCleaned(CleanBatch);
                }
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                if (DatabaseSetup.FaultOf(exception) is null)
                {
                    logger.CleanFailed(exception);
                }
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken cancellationToken) =>
        await Task.Delay(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
