using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Claims;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// The time of a ballot that somebody has stopped, or one of whose voters: it stands still, and people have no less time either. By how much the phase's end has moved is told by the
/// next line of the record, so that who counts again comes to the same result.
/// </summary>
internal static class BallotClock
{
    /// <summary>While a stop is in force the ballot looks again after this time at the soonest.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    /// <summary>The ballot as stops see it: a voter who has voted need not be waited for.</summary>
    public static StoppableWork Of(BallotState ballot, BallotSaga saga) =>
        new()
        {
            Tenant = saga.Tenant,
            AgentTypes = ballot.Status == BallotStatus.Voting ? ballot.Expected : [],
            RunId = saga.RunId ?? ballot.Opening.BallotId,
            TransactionId = saga.TransactionId,
            ClaimedAs = [ballot.Opening.BallotId],
            Since = ballot.StoodUntil ?? ballot.Opening.OpenedAt,
        };

    /// <summary>The ballot with the time it has stood still added to its phase.</summary>
    public static BallotState After(BallotState ballot, ReachingStops? stops, DateTimeOffset now)
    {
        if (stops is null || ballot.EndsAt is null)
            return ballot;
        var stood = (long)stops.PauseDuration(ballot.StoodUntil ?? ballot.Opening.OpenedAt, now).TotalMilliseconds;
        return Moved(ballot, stood == 0 ? null : stood) with { StoodUntil = now };
    }

    /// <summary>The ballot whose phase ends so much later.</summary>
    public static BallotState Moved(BallotState ballot, long? stoodMs) =>
        stoodMs is { } stood
            ? ballot with
            {
                EndsAt = ballot.EndsAt + TimeSpan.FromMilliseconds(stood),
                StoodMs = (ballot.StoodMs ?? 0) + stood,
            }
            : ballot;

    /// <summary>What becomes of a timer that has rung while the ballot stood still: it is set again. Null: the message means what it says.</summary>
    public static BallotDecision? Waits(BallotState before, BallotState ballot, IBallotMessage message, DateTimeOffset now) =>
        message is BallotTimerDue && ballot.EndsAt > now && ballot.EndsAt != before.EndsAt
            ? new BallotDecision { Next = ballot, Actions = [new BallotAction.WaitOn()] }
            : null;
}
