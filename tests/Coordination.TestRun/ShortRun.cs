using System.Diagnostics;
using System.Text.Json;

namespace Coordination.TestRun;

/// <summary>The programs of <c>./test.sh</c> without options, and the number of tests that it omits.</summary>
internal sealed class ShortRun(string root, IReadOnlyList<TestProgram> all)
{
    /// <summary>The programs that the solution filter builds.</summary>
    public IReadOnlyList<TestProgram> Programs { get; } = ListedIn(File.ReadAllText(Path.Combine(root, "tests", "short.slnf")), all);

    /// <summary>Counts the test methods that have no result. A theory counts once.</summary>
    public async Task<int> CountOmittedAsync(IEnumerable<ProjectResult> results)
    {
        var executed = results.SelectMany(result => result.Tests).Select(test => test.Method);
        var built = await Task.WhenAll(Programs.Select(ListMethodsAsync));
        return built.SelectMany(methods => methods).Except(executed, StringComparer.Ordinal).Count()
            + all.Except(Programs).Sum(CountInSources);
    }

    private static TestProgram[] ListedIn(string filter, IEnumerable<TestProgram> programs) =>
        [.. programs.Where(program => filter.Contains(program.Name + ".csproj", StringComparison.Ordinal))];

    private static async Task<string[]> ListMethodsAsync(TestProgram program)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program.File, ["-noColor", "-noLogo", "-noAutoReporters", "-list", "methods/json"])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
            }
        )!;
        return (await JsonSerializer.DeserializeAsync<string[]>(process.StandardOutput.BaseStream))!;
    }

    // A program that was not built cannot list its tests.
    private int CountInSources(TestProgram program) =>
        Directory
            .EnumerateFiles(Path.Combine(root, program.Folder), "*.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Select(line => line.TrimStart())
            .Count(line => line.StartsWith("[Fact", StringComparison.Ordinal) || line.StartsWith("[Theory", StringComparison.Ordinal));
}
