using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Refuses a call that is unlikely to end before the deadline.</summary>
internal sealed class DeadlineGate(SessionSettings settings, StepJournal journal, StepFailures failures) : ICallGate
{
    public async ValueTask<EffectFailure?> RefusalAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        var pause = call.PauseFrom(journal.Now);
        var expected = settings.Times.Median(call.Intent.Tool.Line);
        if (
            settings.Deadline is not { } deadline
            || journal.Now + pause + expected < deadline
            || journal.Now + pause + expected < deadline + await settings.StoodAsync()
        )
        {
            return null;
        }

        var after = pause > TimeSpan.Zero ? $" in {pause.TotalMilliseconds:0} ms" : "";
        return failures.Of(
            call.Intent,
            ReasonCode.DeadlineExceeded,
            // The attempt may time out long before the run does, and the next attempt gets a new timeout.
            retryable: !settings.DeadlineIsOfRun,
            pause > TimeSpan.Zero ? pause : null,
            $"The deadline comes before a call of about {expected.TotalMilliseconds:0} ms{after} can end."
        );
    }
}
