namespace Coordination.TestRun;

/// <summary>Each requirement with its tests and how they ended.</summary>
internal static class Requirements
{
    /// <returns>The exit code: 1 if one fails.</returns>
    public static int Print(IReadOnlyList<ProjectResult> results)
    {
        // A test that ran on two kinds of servers is one test; it passes if it passed on both. One that was repeated counts as it ended then.
        var repeated = results
            .Where(IsRepeat)
            .SelectMany(result => result.Tests)
            .Where(test => test.Outcome == "Pass")
            .Select(test => test.Name)
            .ToHashSet(StringComparer.Ordinal);
        var rows = results
            .Where(result => !IsRepeat(result))
            .SelectMany(result => result.Tests)
            .SelectMany(test =>
                test.Requirements.Select(id => (Id: id, test.Name, Good: test.Outcome == "Pass" || repeated.Contains(test.Name)))
            )
            .GroupBy(row => row.Id, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group =>
                (
                    Id: group.Key,
                    Tests: group.Select(row => row.Name).Distinct(StringComparer.Ordinal).Count(),
                    Bad: group.Where(row => !row.Good).Select(row => row.Name).Distinct(StringComparer.Ordinal).ToList()
                )
            )
            .ToList();
        Console.WriteLine($"{"id", -10} {"tests", 5}  result");
        foreach (var (id, tests, bad) in rows)
            Console.WriteLine($"{id, -10} {tests, 5}  {(bad.Count == 0 ? "pass" : "FAIL: " + string.Join(", ", bad))}");
        Console.WriteLine($"{rows.Count} requirements with tests, {rows.Count(row => row.Bad.Count > 0)} failing");
        return rows.Exists(row => row.Bad.Count > 0) ? 1 : 0;
    }

    private static bool IsRepeat(ProjectResult result) => result.Part.StartsWith(TestRuns.Repeated, StringComparison.Ordinal);
}
