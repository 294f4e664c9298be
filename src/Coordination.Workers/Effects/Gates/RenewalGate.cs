using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// Suspends a step that has made progress before a call that the attempt's timeout could interrupt, which would waste the call or leave it in doubt. The step
/// resumes at once with a new timeout. It also does so when its working time is used up, because only a step that resumes asks whether it may go on, and
/// after many crashes, because only a suspension resets their count.
/// </summary>
internal sealed class RenewalGate(SessionSettings settings, StepJournal journal, EffectLedger ledger, Func<string, bool> wasRequested)
    : ICallGate
{
    /// <summary>A branch with shorter calls would otherwise delay the suspension that another branch waits for.</summary>
    private volatile bool isDue;

    public ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        // A suspension inside another call could leave that one in doubt.
        if (!journal.Defaults.CreditsProgress || !ledger.HasProgressed || EffectScope.Current is not null)
        {
            return ValueTask.FromResult(GateVerdict.Admitted);
        }

        if (journal.Now >= settings.WorkEndsAt || MayBeCutOff(call.Intent.Tool) || HasOutlivedCrashes)
        {
            isDue = true;
        }

        return ValueTask.FromResult(isDue ? new GateVerdict.Suspend(new Renewal(journal.Now)) : GateVerdict.Admitted);
    }

    /// <summary>A step that replaces its last successful call in every execution has not got past the point of the crash.</summary>
    private bool HasOutlivedCrashes => settings.HasManyCrashes && ledger.LastResumedSuccess?.Key is { } key && wasRequested(key);

    /// <summary>Most calls end long before their own timeout, so in the first half of an attempt only their usual duration counts.</summary>
    private bool MayBeCutOff(EffectTool tool) =>
        settings is { Command: ExecuteCommand { RenewsTimeout: true }, DeadlineIsOfRun: false, Deadline: { } deadline }
        && journal.Now + (journal.Now > settings.HalfOfTimeout ? tool.Timeout : settings.Times.Median(tool.Line)) >= deadline;

    private sealed record Renewal(DateTimeOffset Now) : Wait.Timed(WaitReason.Other, "a worker to resume it with a new timeout", Now);
}
