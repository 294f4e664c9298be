using Coordination.Sagas.Runs;

namespace Coordination.Monitor.Tests.OverTime;

public sealed class CountingTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 12, 34, 56, TimeSpan.Zero);

    private static CountedEntry Entry(string what, params (string Name, string Value)[] detail) =>
        new(Guid.Empty, Now, what, "step", 1, detail.ToDictionary(one => one.Name, one => one.Value, StringComparer.Ordinal));

    [Theory]
    [InlineData(HistoryEvents.StepCompleted, 1, 0)]
    [InlineData(HistoryEvents.StepCompensated, 1, 0)]
    [InlineData(HistoryEvents.StepRetry, 0, 1)]
    [InlineData(HistoryEvents.StepFailed, 0, 1)]
    [InlineData(HistoryEvents.CompensationRetry, 0, 1)]
    [InlineData(HistoryEvents.CompensationFailed, 0, 1)]
    [InlineData(HistoryEvents.StepStopped, 0, 0)]
    [InlineData(HistoryEvents.QuestionAsked, 0, 0)]
    public void An_attempt_is_done_or_failed_or_neither_and_its_time_and_models_count_anyway(string what, int done, int failed)
    {
        var entry = Entry(what, ("reason", "PROVIDER_LIMIT"), ("waitedMs", "20"), ("workedMs", "900"));
        var figures = Counting.OfAttempt(entry, new Spent(1_200, 700));

        (figures.Done, figures.Failed.GetValueOrDefault("PROVIDER_LIMIT")).ShouldBe((done, failed));
        (figures.Waited.Single().Key, figures.Worked.Single().Key).ShouldBe((DurationBuckets.BucketOf(20), DurationBuckets.BucketOf(900)));
        (figures.Tokens, figures.CostMicroUsd).ShouldBe((1_200, 700));
        Counting.Events.ShouldContain(what);
    }

    [Theory]
    [InlineData("completed", 1, 0)]
    [InlineData("partial", 1, 0)]
    [InlineData("failed", 0, 1)]
    [InlineData("expired", 0, 1)]
    [InlineData("cancelled", 0, 0)]
    public void A_run_ends_well_or_fails_or_is_cancelled(string status, int done, int failed)
    {
        var figures = Counting.OfRun(Entry(HistoryEvents.Ended, ("status", status), ("reason", "NO_QUORUM")), Now.AddSeconds(-3));

        (figures.Done, figures.Failed.GetValueOrDefault("NO_QUORUM")).ShouldBe((done, failed));
        figures.Worked.Values.Sum().ShouldBe(done);
        figures.Worked.Keys.ShouldAllBe(bucket => bucket == DurationBuckets.BucketOf(3_000));
        Counting.OfRun(Entry(HistoryEvents.Accepted), Now).Started.ShouldBe(1);
    }

    [Fact]
    public void Causes_that_agents_make_up_are_bounded()
    {
        var figures = new StatisticsTotals();
        for (var i = 0; i < 1_000; i++)
            figures.Fails($"{i} {new string('x', 1_000)}");

        figures.Failed.Count.ShouldBe(StatisticsTotals.MaxCauses + 1);
        figures.Failed.Values.Sum().ShouldBe(1_000);
        figures.Write().Length.ShouldBeLessThan(4_000);
        StatisticsTotals.Read(figures.Write()).Write().ShouldBe(figures.Write());
    }

    [Fact]
    public void A_moment_adds_to_one_point_of_each_span_that_still_shows_it()
    {
        var points = new StatisticsPoints(Now);
        points.Add(Now, "refund", new StatisticsTotals { Done = 1 });
        points.Add(Now.AddHours(-3), "refund", new StatisticsTotals { Done = 1 });
        points.Add(Now.AddDays(-8), "refund", new StatisticsTotals { Done = 1 });

        points
            .All.Keys.Select(key => $"{key.Span} {key.At:ddTHH:mm}")
            .ShouldBe(["hour 21T12:34", "day 21T12:30", "week 21T12:00", "day 21T09:30", "week 21T08:00"]);
    }

    [Fact]
    public void Every_point_of_a_span_is_told_and_a_queue_is_empty_only_where_somebody_looked()
    {
        var (minute, before) = (StatisticsSpan.Hour.PointOf(Now), StatisticsSpan.Hour.PointOf(Now.AddMinutes(-1)));
        var series = StatisticsReads.Of(
            StatisticsSpan.Hour,
            "refund",
            new Dictionary<StatisticsKey, StatisticsTotals>
            {
                [new("hour", minute, StatisticsTotals.Runs)] = new() { Queue = 9, Done = 50 },
                [new("hour", before, "refund")] = new() { Done = 2, Queue = 7 },
            },
            since: null,
            Now
        );

        series.Points.Count.ShouldBe(60);
        (series.Points[^1].At, series.Points[0].At).ShouldBe((minute, minute.AddMinutes(-59)));
        series.Points.TakeLast(3).Select(point => point.Queue).ShouldBe([null, 7, 0]);
        (series.Total.Done, series.Total.Queue).ShouldBe((2, 7));
    }

    [Fact]
    public void After_a_long_absence_the_history_is_counted_in_pieces_and_nothing_between_them_is_left_out()
    {
        var (place, now) = (FeedPosition.Parse("100:200:100,150"), FeedPosition.Parse("20000:20010:20000,20003"));
        var steps = new List<string>();
        while (place.End < now.End)
            steps.Add($"{place = place.Towards(now)}");

        steps.ShouldBe(["5100:5100:", "10100:10100:", "15100:15100:", "20000:20010:20000,20003"]);
        // Far ahead of what is settled: everything up to there first.
        $"{FeedPosition.Parse("100:9000:100").Towards(now)}".ShouldBe("9000:9000:");
        $"{FeedPosition.Parse("100:200:100").Towards(FeedPosition.Parse("100:9000:100"))}".ShouldBe("100:9000:100");
    }
}
