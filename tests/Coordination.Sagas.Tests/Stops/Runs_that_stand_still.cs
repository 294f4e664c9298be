using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;
using Coordination.Sagas.Tests.Runs;
using Coordination.Workers;

namespace Coordination.Sagas.Tests.Stops;

/// <summary>The deadline of a run that somebody stops in its fifth minute, and lets go on after an hour.</summary>
[Trait("req", "BKP-06")]
public sealed class Runs_that_stand_still
{
    private static readonly DateTimeOffset Zero = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ReachingStops stops = new(
        [
            new FleetStop
            {
                Id = Guid.NewGuid(),
                Covers = "everything",
                SetBy = "ann",
                SetAt = Zero + 5 * Minute,
                EndedAt = Zero + 65 * Minute,
            },
        ],
        "\neverything\n"
    );

    [Fact]
    public void Have_exactly_so_much_more_time_whatever_happens_meanwhile()
    {
        var run = Start(TimeSpan.FromHours(2));

        foreach (var minute in new[] { 3, 20.5, 21, 64.9, 70, 80 })
            run = Decide(
                run,
                minute,
                new StepProgress
                {
                    RunId = run.RunId,
                    StepId = "a",
                    Attempt = 1,
                }
            ).Next;

        run.DeadlineAt.ShouldBe(Zero + TimeSpan.FromHours(3));
    }

    [Fact]
    public void Do_not_expire_and_ring_once_a_minute_at_most_when_hardly_any_time_was_left()
    {
        var (run, at, rings) = (Start(5 * Minute + TimeSpan.FromSeconds(1)), Zero + 5 * Minute + TimeSpan.FromSeconds(1), 0);
        var isOver = false;

        while (!isOver)
        {
            isOver = at >= Zero + 65 * Minute;
            var decision = Decide(
                run,
                (at - Zero).TotalMinutes,
                new RunTimerDue
                {
                    RunId = run.RunId,
                    Kind = "deadline",
                    Attempt = 0,
                }
            );
            decision.Next.Status.ShouldBe(RunStatus.Running);
            at += decision.Actions.OfType<RunAction.SetTimer>().ShouldHaveSingleItem().Delay;
            (run, rings) = (decision.Next, rings + 1);
        }

        rings.ShouldBeLessThanOrEqualTo(61);
        (run.DeadlineAt - Zero - 65 * Minute).ShouldBeInRange(TimeSpan.FromSeconds(1), Minute + TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Expire_if_their_deadline_had_passed_during_an_outage_before_the_stop()
    {
        var run = Start(5 * Minute - TimeSpan.FromSeconds(1));
        var progress = new StepProgress
        {
            RunId = run.RunId,
            StepId = "a",
            Attempt = 1,
        };
        var deadline = new RunTimerDue
        {
            RunId = run.RunId,
            Kind = "deadline",
            Attempt = 0,
        };

        var overtaken = Decide(run, 6, progress);

        overtaken.Actions.OfType<RunAction.MoveTimer>().ShouldContain(new RunAction.MoveTimer(new(RunTimerKind.Deadline), TimeSpan.Zero));
        Decide(overtaken.Next, 6, deadline).Next.Reason.ShouldBe(ReasonCode.DeadlineExceeded);
        Decide(run, 6, deadline).Next.Reason.ShouldBe(ReasonCode.DeadlineExceeded);
    }

    private static RunState Start(TimeSpan deadline) =>
        RunRules
            .Start(
                (Plans.Of(Plans.Step("a")) with { DeadlineMs = (long)deadline.TotalMilliseconds }).Submit(),
                new RunContext(Zero, 0.5, new RunLimits())
            )
            .Next;

    private Decision Decide(RunState run, double minute, IRunMessage message)
    {
        var now = Zero + minute * Minute;
        // As it is known then: nobody has ended it yet.
        var known = stops with
        {
            Stops =
            [
                .. stops.Stops.Where(stop => stop.SetAt <= now).Select(stop => stop.EndedAt > now ? stop with { EndedAt = null } : stop),
            ],
        };
        var context = new RunContext(now, 0.5, new RunLimits()) { Pause = RunClock.PauseOf(run, known, now) };
        return CheckedRules.Decide(run, message, context);
    }
}
