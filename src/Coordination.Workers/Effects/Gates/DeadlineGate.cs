using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Refuses a call that is unlikely to end before the deadline, judging by the calls that it has admitted before.</summary>
internal sealed class DeadlineGate(SessionSettings settings, StepJournal journal, StepFailures failures) : ICallGate
{
    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        var pause = call.PauseFrom(journal.Now);
        var expected = settings.Times.Median(call.Intent.Tool.Line);
        if (
            settings.Deadline is not { } deadline
            || journal.Now + pause + expected < deadline
            || journal.Now + pause + expected < deadline + await settings.PauseDurationAsync()
        )
        {
            return new GateVerdict.Admit(end =>
            {
                if (end is { HasSucceeded: true, Outcome.DurationMs: { } took })
                {
                    settings.Times.Add(call.Intent.Tool.Line, TimeSpan.FromMilliseconds(took));
                }
            });
        }

        var after = pause > TimeSpan.Zero ? $" in {pause.TotalMilliseconds:0} ms" : "";
        return new GateVerdict.Refuse(
            failures.Of(
                call.Intent,
                ReasonCode.DeadlineExceeded,
                // The attempt may time out long before the run does, and the next attempt gets a new timeout.
                retryable: !settings.DeadlineIsOfRun,
                pause > TimeSpan.Zero ? pause : null,
                $"The deadline comes before a call of about {expected.TotalMilliseconds:0} ms{after} can end."
            )
        );
    }
}
