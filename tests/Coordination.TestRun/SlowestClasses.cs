namespace Coordination.TestRun;

/// <summary>Where the time of a run went. Classes run in parallel, so their seconds add up to more than the run took.</summary>
internal static class SlowestClasses
{
    private const int Listed = 20;

    public static IEnumerable<string> Lines(IEnumerable<ProjectResult> results)
    {
        var classes =
            from result in results
            from test in result.Tests
            group test.Seconds by (Class: test.Method[..Math.Max(0, test.Method.LastIndexOf('.'))], result.Part) into tests
            orderby tests.Sum() descending
            select FormattableString.Invariant($"{tests.Sum(), 8:0.0} s  {tests.Key.Class} ({tests.Key.Part})");
        var slowest = classes.Take(Listed).ToList();
        return slowest.Count == 0 ? [] : ["slowest test classes:", .. slowest];
    }
}
