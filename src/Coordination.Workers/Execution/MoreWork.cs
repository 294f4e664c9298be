using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Workers;

/// <summary>A worker's part in letting a step work for long: it reports the step's progress to the run, and asks whether a step without a budget may go on.</summary>
internal static class MoreWork
{
    private static readonly string Question =
        $"May the step go on? It has no budget, and has worked for {RunLimits.WorkPerPermission.TotalHours:0} hours or has had "
        + $"{RunLimits.AnswersPerPermission:N0} answers since it began or was last allowed to. Answer true to allow as much again, or false to fail it "
        + "if it seems to be in a loop. A step with a budget does not ask.";

    /// <summary>Returns how long the attempt may still work before it asks; null if it never does.</summary>
    public static TimeSpan? Left(StepClaim claim) =>
        claim.Command is ExecuteCommand { WorkLeftMs: { } left } ? TimeSpan.FromMilliseconds(left) - claim.Worked : null;

    /// <summary>Is called before the agent starts, so no call is in flight and no code can catch the question. The run acts on the answer.</summary>
    /// <exception cref="InputRequiredException">The step must ask.</exception>
    public static async Task RequirePermissionAsync(EffectSession session, CancellationToken cancellationToken)
    {
        if (session.Defaults.CreditsProgress && session.Settings.NeedsPermissionAsync is { } needs && await needs(cancellationToken))
        {
            var id = $"{TreeWait.MoreWorkPrefix}{session.Settings.Command.Attempt}";
            throw new InputRequiredException(id, Question, AgentJson.SchemaOf<bool>(), openFor: null);
        }
    }

    /// <summary>Adds what the execution has achieved to its outcome, if the step's defaults credit that.</summary>
    public static AttemptOutcome WithProgress(AttemptOutcome outcome, EffectSession session) =>
        outcome switch
        {
            _ when !session.Defaults.CreditsProgress || session.Settings.Command is not ExecuteCommand => outcome,
            AttemptOutcome.Reply { Answer: { Message: StepFailed failed } reply } => new AttemptOutcome.Reply(
                reply with
                {
                    Message = failed with { ProgressAttempt = session.ProgressAttempt },
                }
            ),
            AttemptOutcome.Reply { Answer: { Message: InputRequired question } reply } => new AttemptOutcome.Reply(
                reply with
                {
                    Message = question with { AnswerIsProgress = true },
                }
            ),
            AttemptOutcome.Suspend suspend => suspend with { HasProgressed = session.HasProgressed },
            _ => outcome,
        };
}
