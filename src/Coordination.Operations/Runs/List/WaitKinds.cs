using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>What steps wait for.</summary>
internal static class WaitKinds
{
    public const string Worker = "worker";
    public const string Person = "person";
    public const string Ballot = "ballot";
    public const string Retry = "retry";
    public const string Undo = "undo";
    public const string EarlierSteps = "earlier-steps";

    /// <summary>Picks the step that a run is listed by. One that may need a person goes first, so that a step beside it does not hide the wait.</summary>
    public static T? Current<T>(IEnumerable<T> steps, Func<T, string> status, Func<T, string?> reason)
        where T : class =>
        steps
            .Where(step => IsActive(status(step), reason(step)))
            .MinBy(step =>
                status(step) switch
                {
                    StepStatusNames.InputWait => 0,
                    StepStatusNames.BallotWait => 1,
                    _ when IsLock(status(step), reason(step)) => 2,
                    _ => 3,
                }
            );

    /// <summary>Whether a step or its compensation waits for its own locks or those of its run.</summary>
    public static bool IsLock(string status, string? reason) =>
        status is StepStatusNames.Pending or StepStatusNames.CompensationWait && reason == WaitReason.Lock;

    /// <summary>Whether a step is ready, and waits for locks, or for its run's start time or places.</summary>
    public static bool IsHeldBack(string status, string? reason) =>
        IsLock(status, reason) || (status == StepStatusNames.Pending && reason is WaitReason.StartTime or WaitReason.ConcurrencyLimit);

    /// <summary>Whether a step is under way, or would be if it were not held back.</summary>
    public static bool IsActive(string status, string? reason) => StepStatusNames.IsUnderWay(status) || IsHeldBack(status, reason);

    /// <summary>The reason in <c>coord_v1_waits</c> of a step that is due and has no worker yet.</summary>
    public const string Queued = "queued";

    /// <summary>What a step waits for; null when it waits for nothing. A suspended step has the reason of its suspension.</summary>
    public static string? Of(string status, string? reason) =>
        status switch
        {
            StepStatusNames.Dispatched or StepStatusNames.Compensating when reason is not (null or Queued) => reason,
            _ when IsHeldBack(status, reason) => reason,
            StepStatusNames.Pending => EarlierSteps,
            StepStatusNames.Dispatched => Worker,
            StepStatusNames.RetryWait => Retry,
            StepStatusNames.InputWait => Person,
            StepStatusNames.BallotWait => Ballot,
            StepStatusNames.Compensating or StepStatusNames.CompensationWait => Undo,
            _ => null,
        };
}

/// <summary>The names of runs' statuses as views say them.</summary>
internal static class RunStatuses
{
    public static IReadOnlyList<string> All { get; } =
    ["running", "cancelling", "compensating", "completed", "partial", "failed", "cancelled", "expired"];

    /// <summary>Those of runs that are not over.</summary>
    public static IReadOnlyList<string> Open { get; } = [.. All.Where(status => !IsTerminal(status))];

    /// <summary>Those of runs that ended without having done their work.</summary>
    public static IReadOnlyList<string> EndedEarly { get; } = ["failed", "cancelled", "expired"];

    public static bool IsTerminal(string status) => status is not ("running" or "cancelling" or "compensating");
}
