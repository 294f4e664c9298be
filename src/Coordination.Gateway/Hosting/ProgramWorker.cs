using Coordination.Contracts;
using Microsoft.Extensions.Logging;

namespace Coordination.Gateway;

/// <summary>Lets a worker take steps only while its program answers, and ends its attempts when the program stops or crashes.</summary>
internal sealed class ProgramWorker(
    WorkerStop intake,
    RunningAttempts running,
    WorkerShutdown shutdown,
    ClaimStore claims,
    EndsHere ends,
    WorkerOptions options,
    GatewaySettings settings,
    ProgramSilence silence,
    ILogger<ProgramWorker> logger
)
{
    private const string NotRunning = "The program is not running.";
    private static readonly TimeSpan PingInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ScopePollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Keeps a late answer to a ping from resuming the intake of a program that is ending.</summary>
    private readonly Lock gate = new();
    private bool isEnding;

    /// <summary>The program's current process.</summary>
    public ProgramConnection Program { get; private set; } = null!;

    /// <summary>Gives all new steps to this process, which must serve the same agents as the previous one.</summary>
    public void Attach(ProgramConnection program)
    {
        lock (gate)
        {
            (Program, isEnding, intake.PauseReason, intake.Hang) = (program, false, null, null);
        }

        silence.NoteNewProcess();
        program.Welcome();
        ends.Wake();
        _ = program.HasHeartbeat || settings.DeadAfter is not null ? Detached.Run(() => WatchAsync(program)) : null;
    }

    /// <summary>Lets the running steps finish, and ends the program.</summary>
    public async Task DrainAsync()
    {
        EndIntake("The program is stopping.");
        await shutdown.EndAttemptsAsync(EndAfterCancellationAsync, CancellationToken.None);
        await Program.DisposeAsync();
        EndIntake(NotRunning);
    }

    /// <summary>Fences the attempts before it returns its task, and then kills what is left of the program.</summary>
    public async Task CrashAsync()
    {
        EndIntake(NotRunning);
        silence.NoteLoss();
        var attempts = running.All.ToList();
        var failing = attempts.FindAll(attempt => silence.Counted >= settings.DeadAfter && attempt.Claim.Crashes >= options.MaxCrashes);
        attempts.RemoveAll(failing.Contains);
        attempts.ForEach(attempt => attempt.Crash());
        var closing = Program.DisposeAsync().AsTask();
        await Task.WhenAll(failing.Select(attempt => FailAsync(attempt, closing)).Append(closing));
        if (!Program.IsGone && attempts.Count > 0)
        {
            logger.LogWarning(
                "A process of the program may still run, so the interrupted steps resume only when their leases have expired"
            );
            return;
        }

        try
        {
            // The lease of a step that has crashed repeatedly is its backoff, in which the other steps finish.
            var others = attempts.Where(attempt => !attempt.Claim.Alone);
            await Task.WhenAll(others.Select(attempt => claims.ExpireAsync(attempt.Claim, CancellationToken.None)));
        }
        catch (Exception error)
        {
            logger.LogWarning(error, "The interrupted steps resume only when their leases have expired");
        }
    }

    /// <summary>The next worker would fail this attempt too, but could not tell a hang from a crash.</summary>
    private async Task FailAsync(Attempt attempt, Task processesEnded)
    {
        var detail = $"{Hang()} {CrashLimit.Detail(attempt.Claim.Crashes + 1)}";
        attempt.ProcessesEnded = processesEnded;
        attempt.Fail(new Verdict(FailureClass.Permanent, ReasonCode.NonRetryable, detail));
        await attempt.Completion.WaitAsync(options.LeaseTtl).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private string Hang() =>
        $"The program hangs: it has not answered for {silence.Counted.TotalSeconds:0} s, because its event loop is blocked.";

    private void EndIntake(string reason)
    {
        lock (gate)
        {
            (isEnding, intake.PauseReason) = (true, reason);
        }
    }

    private async Task EndAfterCancellationAsync()
    {
        for (var waited = TimeSpan.Zero; waited < options.CancelGrace && Program.HasScopes; waited += ScopePollInterval)
        {
            await Task.Delay(ScopePollInterval, CancellationToken.None);
        }

        await Program.DisposeAsync();
    }

    /// <summary>Counts intervals instead of reading a clock, so that a pause of the gateway itself is no silence of the program.</summary>
    private async Task WatchAsync(ProgramConnection program)
    {
        using var timer = new PeriodicTimer(PingInterval);
        var pong = program.PingAsync();
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !program.IsClosed)
        {
            (pong, silence.Counted) = pong.IsCompleted ? (program.PingAsync(), TimeSpan.Zero) : (pong, silence.Counted + PingInterval);
            var isSilent = silence.Counted >= settings.UnresponsiveAfter;
            intake.Hang = isSilent ? Hang() : null;
            PauseIntake(isSilent);
            // Version 1 does not report which steps it has started.
            if (isSilent && program.HasHeartbeat)
            {
                program.Unstarted.Release(running.All);
            }

            if (silence.Counted >= settings.DeadAfter)
            {
                program.Lose($"The program has not answered for {silence.Counted.TotalSeconds:0} s, and counts as dead.");
            }
        }
    }

    private void PauseIntake(bool isPaused)
    {
        lock (gate)
        {
            if (isEnding || isPaused == (intake.PauseReason is not null))
            {
                return;
            }

            intake.PauseReason = isPaused ? "The program does not answer." : null;
        }

        if (isPaused)
        {
            logger.LogWarning(
                "The program has not answered for {Seconds} s, so the gateway takes no new steps. Does a call or a breakpoint block its event loop?",
                settings.UnresponsiveAfter.TotalSeconds
            );
        }
        else
        {
            logger.LogInformation("The program answers again, and the gateway takes new steps");
            ends.Wake();
        }
    }
}
