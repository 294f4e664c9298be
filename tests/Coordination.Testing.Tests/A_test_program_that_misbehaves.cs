using System.Runtime.Versioning;
using Coordination.TestRun;

namespace Coordination.Testing.Tests;

/// <summary>A script stands for a test program. Each of its starts leaves the next of the outcomes that it was given.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class A_test_program_that_misbehaves : IDisposable
{
    private const string Name = "Scripted.Tests";
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-test-run-");

    [Fact]
    public async Task Is_forgiven_a_test_that_passes_alone()
    {
        var verdict = await RunAsync(Once, Start(1, "pays:Fail"), Start(0, "pays:Pass"));

        verdict.IsGreen.ShouldBeTrue();
        verdict.Flaky.ShouldHaveSingleItem().Test.Name.ShouldBe("pays");
    }

    [Theory]
    [InlineData("pays(1):Pass")]
    [InlineData("pays(1):Pass pays(2):Skip")]
    public async Task Is_red_unless_the_case_that_failed_passes_itself(string second) =>
        (await RunAsync(Once, Start(1, "pays(1):Pass pays(2):Fail"), Start(0, second))).IsGreen.ShouldBeFalse();

    [Fact]
    public async Task Is_not_judged_by_the_results_of_an_earlier_start()
    {
        var verdict = await RunAsync(Once, Start(1, "pays(1):Fail pays(2):Fail"), Start(0, "pays(1):Pass pays(2):Pass"), "exit 0");

        verdict.Lines().ShouldContain($"failed: {Name} (once): pays(2)");
    }

    [Fact]
    public async Task Is_red_for_a_crash_beside_an_unlucky_test() =>
        (await RunAsync(Once, Start(134, "pays:Fail"), Start(0, "pays:Pass"))).IsGreen.ShouldBeFalse();

    [Fact]
    public async Task Is_named_where_it_has_no_test()
    {
        var verdict = await RunAsync(programs => Schedule.Ordinary(programs, "none"), Start(0, ""));

        verdict.Lines().ShouldBe([$"failed: no test of {Name} has run", "0 passed, 1 failed, 0 skipped"]);
    }

    [Fact]
    public async Task Is_not_repeated_twenty_times_for_a_name_that_none_of_its_tests_has()
    {
        var verdict = await RunAsync(programs => Schedule.Repeated(programs, "none", ["pays", "pyas"]), Start(0, "pays:Pass"));

        verdict.Lines().ShouldBe(["failed: no test of pyas has run", "1 passed, 1 failed, 0 skipped"]);
    }

    [Fact]
    public async Task Gets_no_second_chance_where_the_question_is_whether_it_is_steady() =>
        (await RunAsync(secondChance: false, Once, Start(1, "pays:Fail"), Start(0, "pays:Pass"))).IsGreen.ShouldBeFalse();

    public void Dispose() => folder.Delete(recursive: true);

    private static IReadOnlyList<Phase> Once(TestProgram[] programs) => [new("once", 1, [new Part(programs[0], "none", "once", [])])];

    private static string Start(int exitCode, string outcomes)
    {
        var tests =
            from test in outcomes.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            let said = test.Split(':')
            select $"""<test name="{said[0]}" type="T" method="{said[0].Split('(')[0]}" result="{said[1]}"/>""";
        return $"""echo '<assemblies><assembly>{string.Concat(tests)}</assembly></assemblies>' >"$2"; exit {exitCode}""";
    }

    private Task<Verdict> RunAsync(Func<TestProgram[], IReadOnlyList<Phase>> schedule, params string[] starts) =>
        RunAsync(secondChance: true, schedule, starts);

    private async Task<Verdict> RunAsync(bool secondChance, Func<TestProgram[], IReadOnlyList<Phase>> schedule, params string[] starts)
    {
        var (file, ct) = (Path.Combine(folder.FullName, Name), TestContext.Current.CancellationToken);
        await File.WriteAllLinesAsync(file + ".starts", starts, ct);
        await File.WriteAllTextAsync(file + ".dll", "", ct);
        // A file that this process has written may still be open in a child that another test is starting, and then cannot be run: cp writes it.
        await File.WriteAllTextAsync(
            file + ".sh",
            """
            #!/bin/sh
            while [ "$1" != -result-xml ]; do shift; done
            echo >>"$0.started"
            eval "$(sed -n "$(($(wc -l <"$0.started")))p" "$0.starts")"
            """,
            ct
        );
        File.SetUnixFileMode(file + ".sh", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using (var copy = System.Diagnostics.Process.Start("cp", [file + ".sh", file]))
            await copy.WaitForExitAsync(ct);
        var run = new PartRun(
            folder.FullName,
            TimeSpan.FromMinutes(1),
            _ => Task.FromResult<IReadOnlyDictionary<string, string>>(new Dictionary<string, string>(StringComparer.Ordinal))
        );
        return await new TestRuns(run).RunAsync(schedule([new TestProgram(Name, file)]), secondChance);
    }
}
