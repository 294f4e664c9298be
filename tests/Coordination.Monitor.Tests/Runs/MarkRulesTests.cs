namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "TRC-08")]
public sealed class MarkRulesTests
{
    [Theory]
    [InlineData(2_000, 10, 0, 20_000, true)]
    [InlineData(2_000, 10, 0, 19_999, false)] // under ten times the median
    [InlineData(2_000, 9, 0, 900_000, false)] // too small a sample
    [InlineData(5, 50, 0, 9_999, false)] // under the floor
    [InlineData(2_000, 45, 5, 30_000, true)] // earlier outliers do not hide it
    [InlineData(2_000, 30, 20, 30_000, false)] // the long path is common
    public void A_step_is_slow_only_far_above_a_sufficient_sample(long usualMs, int usual, int longer, long workedMs, bool isMarked)
    {
        var sample = Enumerable.Repeat(usualMs, usual).Concat(Enumerable.Repeat(30_000L, longer)).Select(ms => Run(Step("one", ms)));

        Marks(Run(Step("one", workedMs)), sample).ShouldBe(isMarked ? ["slow one"] : []);
    }

    [Fact]
    public void A_plan_with_new_step_ids_is_judged_as_a_whole() =>
        Marks(Run([.. Enumerable.Range(1, 20).Select(n => Step($"part-{n}", 1_000))]), Enumerable.Repeat(Run(Step("one", 1_000)), 10))
            .ShouldBe(["slow ", "steps "]);

    [Fact]
    public void A_step_that_usually_returns_nothing_is_not_suspected()
    {
        var run = Run(Step("notify", 1) with { StoredBytes = 2 });

        MarkRules.MayBeBlank(run[0], Sample(Enumerable.Repeat(run, 50))).ShouldBeFalse();
    }

    private static SourceStep Step(string id, long workedMs) => new(id, "clerk", "done", null, null, null, false, WorkedMs: workedMs);

    private static IReadOnlyList<Usage> Run(params SourceStep[] steps) => MarkRules.UsageOf(steps, []);

    private static ILookup<string?, Usage> Sample(IEnumerable<IReadOnlyList<Usage>> runs) =>
        runs.SelectMany(run => run).ToLookup(used => used.StepId, StringComparer.Ordinal);

    private static IEnumerable<string> Marks(IReadOnlyList<Usage> run, IEnumerable<IReadOnlyList<Usage>> sample) =>
        MarkRules.Outliers(run, Sample(sample)).Select(mark => $"{mark.Kind} {mark.StepId}");
}
