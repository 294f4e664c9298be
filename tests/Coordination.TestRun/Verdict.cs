namespace Coordination.TestRun;

/// <summary>
/// What a run comes to. A failed test runs once more, alone: green then, it is unsteady, is named, and fails nothing. A test with the trait "kind" is never
/// repeated: it looks for counterexamples, or holds a promise about compatibility or security, and one failure of it is a finding. Without its server it found
/// nothing, and runs again like any other.
/// </summary>
internal sealed record Verdict(IReadOnlyList<ProjectResult> Results, IReadOnlyList<FlakyTest> Flaky)
{
    /// <summary>More than so many unsteady tests are no bad luck any more.</summary>
    private const int MaxFlaky = 3;

    /// <summary>Programs and names of which a test was to run, and none did.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    public int Passed => Results.Sum(result => result.Passed) + Flaky.Count;

    public int Failed => Results.Sum(result => result.Failed) - Flaky.Count + Missing.Count;

    public int Skipped => Results.Sum(result => result.Skipped);

    public bool IsGreen => Passed > 0 && Failed == 0 && Skipped == 0;

    /// <summary>Repeats the beginning of each failure's message, because CI systems often show only the end of a log.</summary>
    public IEnumerable<string> Causes() =>
        from test in Results.SelectMany(result => result.FailedTests).Except(Flaky.Select(one => one.Test))
        let message = string.Join(' ', test.Message.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
        select $"cause: {test.Method.Split('.')[^1]}: {message[..Math.Min(message.Length, 300)]}";

    /// <summary>What is said at the end; the last line counts.</summary>
    public IEnumerable<string> Lines()
    {
        foreach (var one in Flaky)
            yield return $"unsteady: {one.Test.Name} ({one.Result.Part}): {one.Test.FirstLine}";
        foreach (var result in Results)
        {
            var failed = result.FailedTests.Except(Flaky.Select(one => one.Test)).Select(test => test.Name).ToList();
            if (failed.Count > 0 || result.Trouble is not null)
                yield return $"failed: {result.Name} ({result.Part}): {string.Join(", ", failed.DefaultIfEmpty(result.Trouble ?? ""))}";
        }
        foreach (var name in Missing)
            yield return $"failed: no test of {name} has run";
        yield return $"{Passed} passed, {Failed} failed, {Skipped} skipped";
    }

    /// <summary>What deserves a second chance; nothing where the run is red whatever would come of it.</summary>
    public static IReadOnlyList<(ProjectResult Result, TestResult Test)> WorthRepeating(IReadOnlyList<ProjectResult> results)
    {
        var failed = results.SelectMany(result => result.FailedTests.Select(test => (Result: result, Test: test))).ToList();
        return
            failed.Count > MaxFlaky
            || failed.Exists(one => one.Test is { Kind: not null, HadNoServer: false })
            || results.Any(result => result.Trouble is not null)
            ? []
            : failed;
    }
}

/// <summary>A test that failed among others and passed alone.</summary>
internal sealed record FlakyTest(ProjectResult Result, TestResult Test);
