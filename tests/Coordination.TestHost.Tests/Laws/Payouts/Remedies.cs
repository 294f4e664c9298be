using Coordination.Monitor;
using Coordination.Operations;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The operator's actions that release 0.5 lacks. With this file replaced, the histories run on that release.</summary>
internal static class Remedies
{
    public static Task RecordReversalAsync(RunClient runs, Guid runId, CancellationToken token) =>
        runs.RecordReversalAsync(runId, Payout.FirstStep, "operator", cancellationToken: token);

    /// <summary>Finishes a restore. If it refuses for lost decisions, the operator first deals with each run that it names.</summary>
    public static async Task FinishAsync(
        RestoreService desk,
        RestoreFile? file,
        Viewer viewer,
        Func<Guid, Task> named,
        CancellationToken token
    )
    {
        try
        {
            await FinishAsync(decidesAgain: false);
        }
        catch (Refusal refusal) when (refusal.Message.Contains("--decide-again", StringComparison.Ordinal))
        {
            foreach (var id in (await desk.ReportAsync(file, token)).Lost!.Decisions.Select(decision => decision.Id).Distinct())
                await named(id);
            await FinishAsync(decidesAgain: true);
        }

        Task FinishAsync(bool decidesAgain) =>
            desk.FinishAsync(file, acceptsRepeats: true, decidesAgain, TimeSpan.FromSeconds(20), viewer, token);
    }
}
