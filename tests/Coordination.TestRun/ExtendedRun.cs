using Coordination.Testing;

namespace Coordination.TestRun;

/// <summary>Runs extended suites one after another, and records each result as soon as its suite has ended.</summary>
/// <param name="root">The repository.</param>
/// <param name="run">Runs a suite.</param>
/// <param name="versions">Describes the servers of the suite <see cref="ExtendedSuite.Newest"/>.</param>
internal sealed class ExtendedRun(string root, Func<ExtendedSuite, Task<Verdict>> run, Func<Task<string>> versions)
{
    public async Task<Verdict> RunAsync(IEnumerable<ExtendedSuite> suites, string servers)
    {
        // A damaged file is refused now, and not after a suite of an hour.
        _ = new SuiteResults(root).Read();
        var commit = await TestedCommitAsync();
        var verdicts = new List<Verdict>();
        foreach (var suite in suites)
        {
            var obstacle =
                commit is null ? "the tested files are not those of a commit"
                : !suite.IsCompleteOn(servers) ? $"some of its tests cannot run on {servers} servers"
                : null;
            if (obstacle is not null)
                Console.WriteLine($"{suite.Name}: the result will not be recorded, because {obstacle}");
            verdicts.Add(await run(suite));
            if (obstacle is null)
                await RecordAsync(suite, verdicts[^1], commit!);
        }
        return new Verdict([.. verdicts.SelectMany(verdict => verdict.Results)], [.. verdicts.SelectMany(verdict => verdict.Flaky)])
        {
            Missing = [.. verdicts.SelectMany(verdict => verdict.Missing)],
        };
    }

    /// <summary>Returns null if the working tree differs from its commit by more than recorded results.</summary>
    private async Task<string?> TestedCommitAsync()
    {
        var git = new Git(root);
        var changed = await git.UncommittedFilesAsync();
        return changed?.All(file => file is SuiteResults.DataFile or SuiteResults.Page) == true ? await git.CommitAsync() : null;
    }

    private async Task RecordAsync(ExtendedSuite suite, Verdict verdict, string commit)
    {
        var tests = verdict.Passed + verdict.Failed + verdict.Skipped;
        List<string> size = [.. SuiteFigure.Totals(verdict.Results.SelectMany(result => result.Tests).Select(test => test.Output))];
        size.Add(tests == 1 ? "1 test" : $"{tests:N0} tests");
        if (suite.Name == ExtendedSuite.Newest)
            size.Add(await versions());
        var seed = Environment.GetEnvironmentVariable("COORDINATION_SEED") is { Length: > 0 } given ? given : SuiteResult.Empty;
        var result = verdict.IsGreen ? SuiteResult.Passed : SuiteResult.Failed;
        new SuiteResults(root).Record(new SuiteResult(suite.Name, result, commit, seed, string.Join(", ", size)));
        Console.WriteLine($"{suite.Name}: {result} at {commit}. Commit {SuiteResults.DataFile} and {SuiteResults.Page}");
    }
}
