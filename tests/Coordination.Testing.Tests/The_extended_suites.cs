using System.Diagnostics;
using Coordination.TestRun;
using TestResult = Coordination.TestRun.TestResult;

namespace Coordination.Testing.Tests;

public sealed class The_extended_suites : IDisposable
{
    private readonly DirectoryInfo clone = Directory.CreateTempSubdirectory("coordination-suites-");

    public void Dispose() => clone.Delete(recursive: true);

    [Fact]
    public void Have_one_recorded_result_each_which_the_manual_shows()
    {
        var results = new SuiteResults(ManualBlock.Root).Read();

        Read(ManualBlock.Root, SuiteResults.DataFile).ShouldBe(SuiteResults.FileOf(results));
        Read(ManualBlock.Root, SuiteResults.Page).ShouldContain($"\n\n{SuiteResults.TableOf(results)}\n");
    }

    [Fact]
    public void Are_all_scheduled_and_in_the_help()
    {
        var onLinux = ExtendedSuite.All.Where(suite => suite.Name != ExtendedSuite.Windows);
        var scheduled = string.Concat(onLinux.Select(suite => $"          - {suite.Name}\n"));
        var described = string.Concat(ExtendedSuite.All.Select(suite => $"{"", 20}{suite.Name, -12}{suite.Description}\n"));

        Read(ManualBlock.Root, ".github/workflows/extended.yml").ShouldContain($"suite:\n{scheduled}    steps:");
        Read(ManualBlock.Root, "test.sh").ShouldContain(described);
    }

    [Fact]
    public void Name_only_programs_that_exist() =>
        ExtendedSuite
            .All.SelectMany(suite => suite.Selections.Select(selection => selection.Program))
            .Except(TestProgram.All(ManualBlock.Root).Select(program => program.Name))
            .ShouldBeEmpty();

    [Fact]
    public async Task Record_passes_and_failures_with_their_commit_and_figures()
    {
        var commit = await CloneAsync();
        var figures = $"started\n{SuiteFigure.Line(700, "kills")}\n{SuiteFigure.Line(9, "runs")}\n{SuiteFigure.Line(500, "kills")}\n";

        (await RunAsync("matrix", ServerKinds.Containers, Test("Pass") with { Output = figures })).IsGreen.ShouldBeTrue();
        (await RunAsync("locks", ServerKinds.Native, Test("Pass"), Test("Fail"))).IsGreen.ShouldBeFalse();

        Read(clone.FullName, SuiteResults.DataFile).ShouldContain($"\nmatrix\tpassed\t{commit}\t");
        Read(clone.FullName, SuiteResults.DataFile).ShouldContain($"\nlocks\tfailed\t{commit}\t");
        Read(clone.FullName, SuiteResults.Page).ShouldContain($"| passed | 1,200 kills, 9 runs, 1 test | `{commit}` |\n");
        Read(clone.FullName, SuiteResults.Page).ShouldContain($"| failed | 2 tests | `{commit}` |\n");
    }

    [Theory]
    [InlineData("touch Uncommitted.cs", "locks", ServerKinds.Containers)]
    [InlineData("rm -rf .git", "locks", ServerKinds.Containers)]
    [InlineData("true", "overlap", ServerKinds.Native)]
    [InlineData("true", "wide", ServerKinds.Native)]
    [InlineData("true", "newest", ServerKinds.Running)]
    public async Task Record_nothing_unless_the_whole_suite_tested_a_commit(string change, string suite, string servers)
    {
        await CloneAsync();
        await ShellAsync(change);

        (await RunAsync(suite, servers, Test("Pass"))).IsGreen.ShouldBeTrue();

        Read(clone.FullName, SuiteResults.DataFile).ShouldBe(Read(ManualBlock.Root, SuiteResults.DataFile));
    }

    [Fact]
    public async Task Do_not_start_while_their_file_is_damaged()
    {
        await CloneAsync();
        await ShellAsync($"echo '<<<<<<< HEAD' >>{SuiteResults.DataFile}");
        var run = new ExtendedRun(
            clone.FullName,
            _ => throw new InvalidOperationException("The suite has started."),
            () => Task.FromResult("")
        );

        var refusal = await Should.ThrowAsync<InvalidDataException>(run.RunAsync(ExtendedSuite.All, ServerKinds.Containers));

        refusal.Message.ShouldContain("<<<<<<< HEAD");
    }

    private static TestResult Test(string outcome) => new("test", "Class.Method", outcome, 0, "", []);

    private static string Read(string root, string file) => File.ReadAllText(Path.Combine(root, file));

    private Task<Verdict> RunAsync(string suite, string servers, params TestResult[] tests) =>
        new ExtendedRun(
            clone.FullName,
            _ => Task.FromResult(new Verdict([new ProjectResult("program", suite, 0, 1, tests, Trouble: null)], [])),
            () => Task.FromResult("versions")
        ).RunAsync(ExtendedSuite.All.Where(one => one.Name == suite), servers);

    private Task<string> CloneAsync()
    {
        foreach (var file in new[] { SuiteResults.DataFile, SuiteResults.Page })
        {
            var copy = new FileInfo(Path.Combine(clone.FullName, file));
            copy.Directory!.Create();
            File.Copy(Path.Combine(ManualBlock.Root, file), copy.FullName);
        }
        return ShellAsync(
            "git init -q && git add . && git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qm test"
                + " && git rev-parse --short=8 HEAD"
        );
    }

    private async Task<string> ShellAsync(string commands)
    {
        var start = new ProcessStartInfo("sh", ["-c", commands])
        {
            WorkingDirectory = clone.FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        using var shell = Process.Start(start)!;
        var output = await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        shell.ExitCode.ShouldBe(0);
        return output.Trim();
    }
}
