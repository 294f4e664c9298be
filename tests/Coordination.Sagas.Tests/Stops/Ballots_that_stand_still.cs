using Coordination.Contracts.V1;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Tests.Consensus;
using Coordination.Workers;

namespace Coordination.Sagas.Tests.Stops;

/// <summary>While a stop covers a ballot or somebody who has still to vote, its deadline moves on; who counts again knows by how much.</summary>
[Trait("req", "BKP-06")]
public sealed class Ballots_that_stand_still
{
    [Fact]
    public void Votes_count_that_come_so_much_later()
    {
        var ballot = BallotScript.Of(3).Vote("v0", "refund").StandStill(TimeSpan.FromDays(2)).Wait(TimeSpan.FromSeconds(50));

        ballot.Vote("v1", "refund").Decided.ShouldBe("refund by votes");

        ballot.Record.Select(line => line.StoodMs).OfType<long>().ShouldBe([(long)TimeSpan.FromDays(2).TotalMilliseconds]);
    }

    [Fact]
    public void The_time_that_was_left_runs_out_afterwards()
    {
        var ballot = BallotScript.Of(3).Wait(TimeSpan.FromSeconds(20)).StandStill(TimeSpan.FromHours(1)).StandStill(TimeSpan.FromHours(1));

        ballot.Wait(TimeSpan.FromSeconds(38)).Fire(phase: 1).State.Status.ShouldBe(BallotStatus.Voting);
        ballot.Wait(TimeSpan.FromSeconds(2)).Fire(phase: 1).State.Status.ShouldBe(BallotStatus.People);
    }

    [Fact]
    public void A_record_that_says_more_than_has_passed_is_found()
    {
        var ballot = BallotScript.Of(3).Vote("v0", "refund").Wait(TimeSpan.FromMinutes(2)).Vote("v1", "refund");

        var forged = ballot.Record.Select(line => line.Seq == 3 ? line with { StoodMs = 3_600_000 } : line);

        BallotAudit.Faults(Records.Forged(forged)).ShouldContain(fault => fault.Contains("cannot have been paused"));
    }

    [Fact]
    public void A_timer_that_rings_meanwhile_is_set_again_and_nothing_is_refused()
    {
        var ballot = BallotScript.Of(3).State;
        var now = ballot.EndsAt!.Value;
        var stops = new ReachingStops(
            [
                new FleetStop
                {
                    Id = Guid.NewGuid(),
                    Covers = "agent:v1",
                    SetBy = "ann",
                    SetAt = now.AddMilliseconds(-300),
                },
            ],
            StopScopes.Of("default", ["v1"], Guid.Empty, Guid.Empty)
        );

        var after = BallotClock.After(ballot, stops, now);

        after.EndsAt.ShouldBe(now.AddMilliseconds(300));
        var due = new BallotTimerDue
        {
            BallotId = ballot.Opening.BallotId,
            Kind = "deadline",
            Round = 1,
        };
        var decision = BallotClock.Waits(ballot, after, due, now).ShouldNotBeNull();
        (decision.Next, decision.Refusal).ShouldBe((after, null));
        decision.Actions.ShouldBe([new BallotAction.WaitOn()]);
        BallotClock.Waits(ballot, ballot, due, now).ShouldBeNull("it did not stand still");
    }
}
