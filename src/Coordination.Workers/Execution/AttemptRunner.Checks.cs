using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// The end of an attempt while replays are checked.
internal sealed partial class AttemptRunner
{
    /// <summary>Keeps a suspended execution, or compares the kept ones with an execution that has completed their step.</summary>
    private static async Task<AttemptOutcome> CheckedAsync(
        KeptExecutions kept,
        Attempt attempt,
        EffectSession session,
        Task<AttemptOutcome> execution
    )
    {
        try
        {
            if (!execution.IsCompleted)
            {
                await kept.KeepAsync(session, ResultAsync());
                return StepExecutor.Suspended(attempt.Claim.Command, await session.KeptBy, StopCause.None)!;
            }

            var outcome = await execution;
            if (ResultOf(outcome) is { } result)
            {
                await kept.CompareAsync(session, result);
            }
            else if (outcome is AttemptOutcome.Reply { Answer.Message: StepFailed { Class: FailureClass.Permanent } })
            {
                kept.Release(session);
            }

            return outcome;
        }
        catch (OperationCanceledException) when (attempt.Cause != StopCause.None)
        {
            return execution.IsCompletedSuccessfully ? await execution : new AttemptOutcome.Release();
        }

        async Task<StepResult?> ResultAsync() => ResultOf(await execution);
    }

    /// <summary>Returns null unless the attempt has completed its step.</summary>
    private static StepResult? ResultOf(AttemptOutcome outcome) =>
        outcome is AttemptOutcome.Reply { Answer: { Message: StepCompleted done } reply }
            ? new(done.Output, done.Events ?? [], reply.Turn?.State)
            : null;
}
