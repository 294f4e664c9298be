using Microsoft.Extensions.Logging;

namespace Coordination.Gateway;

/// <summary>
/// Runs a step alone after it has crashed the program as the only suspect, so that its next crash leaves no other step's effect in doubt. The wait for the
/// others and the time alone each last one lease at most, because new steps wait meanwhile.
/// </summary>
internal sealed class SuspectIsolation(
    WorkerStop intake,
    RunningAttempts running,
    EndsHere ends,
    WorkerOptions options,
    ILogger<SuspectIsolation> logger
)
{
    /// <summary>The steps that merely ran beside a crashing one share its first two crashes.</summary>
    private const int SharedCrashes = 2;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public async Task IsolateAsync(Attempt suspect)
    {
        var (command, crashes) = (suspect.Claim.Command, suspect.Claim.Crashes);
        if (crashes <= SharedCrashes || crashes > options.MaxCrashes)
        {
            return;
        }

        intake.Reserve();
        logger.LogWarning(
            "Step {StepId} of run {RunId} was running in {Crashes} crashes, so it runs alone",
            command.StepId,
            command.RunId,
            crashes
        );
        await WhileAsync(() => running.Count > 1 && !suspect.Stopped.IsCancellationRequested);
        suspect.RestartClock();
        _ = EndAsync(suspect);
    }

    private async Task EndAsync(Attempt suspect)
    {
        await WhileAsync(() => running.All.Contains(suspect));
        intake.EndReservation();
        ends.Wake();
    }

    private async Task WhileAsync(Func<bool> condition)
    {
        for (var waited = TimeSpan.Zero; waited < options.LeaseTtl && condition(); waited += PollInterval)
        {
            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }
}
