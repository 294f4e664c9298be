namespace Coordination.Monitor.Tests.Ballots;

public sealed class The_independence_of_voters(ITestOutputHelper output)
{
    private const double ErrorRate = 0.2;
    private const int Trials = 1_000;

    private static readonly string[] Voters = ["a", "b", "c"];

    [Theory, InlineData(0), InlineData(0.5), InlineData(0.9)]
    public void Has_intervals_that_contain_the_true_values_in_about_95_percent_of_the_trials(double correlation)
    {
        var random = new Random(112);
        var (copies, advantage) = (Math.Sqrt(correlation), 0.0);
        foreach (var (weight, common) in new[] { (ErrorRate, 1.0), (1 - ErrorRate, 0.0) })
        {
            var errs = copies * common + (1 - copies) * ErrorRate;
            advantage += weight * (errs - (3 * errs * errs - 2 * errs * errs * errs));
        }

        var reports = Enumerable.Range(0, Trials).Select(_ => Measure(300, () => Simulate(random, correlation))).ToList();

        ShouldCover("accuracy", 1 - ErrorRate, report => report.Voters[0].Accuracy);
        ShouldCover("correlation", correlation, report => report.Pairs[0].Correlation!);
        ShouldCover("effective voters", 3 / (1 + 2 * correlation), report => report.EffectiveVoters!);
        ShouldCover("quorum's accuracy", 1 - ErrorRate + advantage, report => report.Quorum!.Accuracy);
        // Choosing the best member widens this interval, most of all if the voters are equal and seldom disagree.
        ShouldCover("advantage", advantage, report => report.Quorum!.Advantage, most: 1);

        void ShouldCover(string figure, double truth, Func<PolicyIndependence, ConfidenceInterval> intervalOf, double most = 0.985)
        {
            var share = reports.Select(intervalOf).Count(interval => interval.Low <= truth && truth <= interval.High) / (double)Trials;
            output.WriteLine($"{correlation}: {figure} {share:P1}");
            share.ShouldBeInRange(0.93, most, figure);
        }
    }

    [Fact]
    public void Finds_one_voter_in_three_that_always_agree()
    {
        var number = 0;

        var report = Measure(100, () => number++ % 5 == 0 ? [false, false, false] : [true, true, true]);

        report.EffectiveVoters!.Value.ShouldBe(1, 1e-9);
        report.Pairs.ShouldAllBe(pair => pair.Correlation!.Low > 0.75 && pair.Correlation.High <= 1);
        report.Quorum!.Verdict.ShouldBe("unclear");
    }

    [Fact]
    public void Tells_a_quorum_that_beats_its_members_from_one_that_outvotes_its_best()
    {
        var random = new Random(1);

        var equals = Measure(500, () => Simulate(random, correlation: 0)).Quorum!;
        var outvoted = Measure(500, () => [random.NextDouble() > 0.4, random.NextDouble() > 0.02, random.NextDouble() > 0.4]).Quorum!;

        (equals.Verdict, outvoted.Verdict, outvoted.BestVoter).ShouldBe(("better", "worse", "b"));
    }

    [Theory, InlineData(29, 3), InlineData(200, 50)]
    public void Says_when_there_are_too_few_ballots_or_errors(int ballots, int errorEvery)
    {
        var number = 0;

        var report = Measure(ballots, () => [++number % errorEvery != 0, number % 2 == 0, number % 4 != 0]);

        (report.EffectiveVoters, report.Pairs[0].Correlation).ShouldBe((null, null));
        report.Notes[0].ShouldStartWith("There are too few ballots");
    }

    /// <summary>Each voter copies a common result with the root of the correlation as its probability, and otherwise errs by itself.</summary>
    private static bool[] Simulate(Random random, double correlation)
    {
        var common = random.NextDouble() >= ErrorRate;
        return [.. Voters.Select(_ => random.NextDouble() < Math.Sqrt(correlation) ? common : random.NextDouble() >= ErrorRate)];
    }

    private static PolicyIndependence Measure(int ballots, Func<bool[]> draw) =>
        Independence.Of(
            "default",
            "refund.1",
            [
                .. Enumerable
                    .Range(0, ballots)
                    .Select(_ => draw())
                    .Select(results => new ScoredBallot(Voters.Zip(results).ToDictionary(), results.Count(isRight => isRight) >= 2)),
            ]
        );
}
