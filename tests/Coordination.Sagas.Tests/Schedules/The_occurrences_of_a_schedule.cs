using Coordination.Sagas.Tests.Runs;
using Coordination.Workers;
using CsCheck;

namespace Coordination.Sagas.Tests.Schedules;

public sealed class The_occurrences_of_a_schedule
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 4, 12, 0, 0, TimeSpan.Zero);
    private static readonly CronTimes Hourly = CronTimes.Parse("0 * * * *", "UTC");
    private static readonly ScheduleOptions Options = new() { Cron = "0 * * * *", CatchUp = TimeSpan.FromMinutes(30) };
    private static readonly ScheduleState AtNoon = new() { NextAt = Noon };

    [Theory]
    [InlineData(-1, null, 0)]
    [InlineData(0, 0, 0)]
    [InlineData(30, 0, 0)]
    [InlineData(31, null, 1)]
    [InlineData(190, 3, 3)]
    [InlineData(220, null, 4)]
    public void After_an_outage_only_the_latest_starts_and_only_within_the_window(int minutesLate, int? startedHour, int missed)
    {
        var (state, start) = ScheduleRules.Advance(AtNoon, Options, Hourly, Noon.AddMinutes(minutesLate), isRunning: false);

        (start, state.Missed).ShouldBe((startedHour is { } hour ? Noon.AddHours(hour) : null, missed));
        state.NextAt.ShouldBe(Hourly.After(Noon.AddMinutes(minutesLate)));
    }

    [Fact]
    public void One_whose_deadline_has_passed_is_missed()
    {
        var (state, start) = ScheduleRules.Advance(
            AtNoon,
            Options with
            {
                Deadline = TimeSpan.FromMinutes(5),
            },
            Hourly,
            Noon.AddMinutes(5),
            isRunning: false
        );

        (start, state.Missed).ShouldBe((null, 1));
    }

    [Fact]
    public void A_late_run_gets_the_time_that_is_left_and_its_occurrence_in_its_input()
    {
        var plan = Plans.Of(Plans.Step("a") with { TimeoutMs = 3_000_000, Input = Plans.Json("""{"days":["for {scheduledAt}"]}""") });
        var schedule = Schedule.Define("report", plan, Options with { Deadline = TimeSpan.FromHours(1) });

        var run = ScheduleRuns.Submission(schedule, Guid.NewGuid(), Noon.ToOffset(TimeSpan.FromHours(1)), Noon.AddMinutes(20)).Plan;

        (run.DeadlineMs, run.Steps[0].TimeoutMs).ShouldBe((2_400_000, 2_400_000));
        run.Steps[0].Input!.Value.GetProperty("days")[0].GetString().ShouldBe("for 2027-01-04T13:00:00+01:00");
    }

    [Fact]
    public void An_edit_keeps_a_due_one_that_the_new_times_have_and_counts_another_as_missed()
    {
        var now = Noon.AddSeconds(1);

        ScheduleRules.Retime(AtNoon, Hourly, CronTimes.Parse("0 12 * * *", "UTC"), now).ShouldBe(AtNoon);
        ScheduleRules
            .Retime(AtNoon, Hourly, CronTimes.Parse("5 * * * *", "UTC"), now)
            .ShouldBe(
                new ScheduleState
                {
                    NextAt = Noon.AddMinutes(5),
                    HandledAt = Noon,
                    Missed = 1,
                }
            );
    }

    [Fact]
    public void Resuming_frees_a_schedule_that_a_wrong_clock_has_moved_a_year_ahead()
    {
        var (ahead, _) = ScheduleRules.Advance(AtNoon, Options, Hourly, Noon.AddYears(1), isRunning: false);

        ScheduleRules.Begin(ScheduleRules.Pause(ahead, Hourly, Noon), Hourly, Noon).NextAt.ShouldBe(Noon.AddHours(1));
    }

    [Fact]
    public void Each_starts_once_or_is_counted_whatever_the_clock_and_the_hosts_do() =>
        Gen.Select(Gen.Int[-90, 200], Gen.Bool)
            .Array[1, 60]
            .Sample(
                passes =>
                {
                    var times = CronTimes.Parse("*/20 1-3 * * *", "Europe/Berlin");
                    var first = new DateTimeOffset(2027, 10, 30, 23, 0, 0, TimeSpan.Zero);
                    var (state, now, latest, started) = (
                        new ScheduleState { NextAt = first },
                        first,
                        DateTimeOffset.MinValue,
                        new HashSet<DateTimeOffset>()
                    );
                    foreach (var (minutes, isRunning) in passes)
                    {
                        now = now.AddMinutes(minutes);
                        latest = now > latest ? now : latest;
                        (state, var start) = ScheduleRules.Advance(state, Options, times, now, isRunning);
                        (start is null || started.Add(start.Value)).ShouldBeTrue();
                    }
                    (started.Count + state.Skipped + state.Missed).ShouldBe(times.From(first).TakeWhile(time => time <= latest).Count());
                },
                iter: 100
            );

    [Fact]
    public void None_starts_twice_through_edits_pauses_and_steps_back_of_the_clock() =>
        Gen.Select(Gen.Int[0, 4], Gen.Int[-20, 40])
            .Array[1, 60]
            .Sample(
                events =>
                {
                    CronTimes[] choices = [Hourly, CronTimes.Parse("*/15 * * * *", "UTC")];
                    var (state, now, times, last) = (AtNoon, Noon, Hourly, DateTimeOffset.MinValue);
                    foreach (var (kind, minutes) in events)
                    {
                        now = now.AddMinutes(minutes);
                        if (kind < 2)
                            (state, times) = (ScheduleRules.Retime(state, times, choices[kind], now), choices[kind]);
                        else if (kind == 2)
                            state = ScheduleRules.Begin(ScheduleRules.Pause(state, times, now), times, now);
                        else if (ScheduleRules.Advance(state, Options, times, now, isRunning: false) is var (next, start))
                        {
                            (start is null || start > last).ShouldBeTrue();
                            (state, last) = (next, start ?? last);
                        }
                    }
                },
                iter: 100
            );
}
