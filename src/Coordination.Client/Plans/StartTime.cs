using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The start time of a submission.</summary>
internal static class StartTime
{
    private const int MaxDaysAhead = 365;

    public static long? Write(DateTimeOffset? time) => time is { } at ? Math.Max(0, at.ToUnixTimeMilliseconds()) : null;

    /// <summary>Returns when the run starts: now, or at its start time if that is later.</summary>
    public static DateTimeOffset Of(SubmitRun submission, DateTimeOffset now) =>
        submission.StartAtUnixMs is { } ms && DateTimeOffset.FromUnixTimeMilliseconds(ms) is var at && at > now ? at : now;

    /// <summary>Returns why the start time is refused; null if it is valid or absent.</summary>
    public static Problem? Problem(SubmitRun submission, DateTimeOffset now) =>
        Of(submission, now) is var at && at - now > TimeSpan.FromDays(MaxDaysAhead)
            ? new Problem
            {
                Code = ReasonCode.ContractInvalid,
                Path = "startAtUnixMs",
                Message = $"The start time {at:u} is more than {MaxDaysAhead} days ahead.",
            }
            : null;
}
