using System.Runtime.Versioning;
using Coordination.TestRun;

namespace Coordination.Testing.Tests.Workflows;

/// <summary>The steps of <c>test.yml</c> and <c>extended.yml</c>.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("tier", "ci")] // The runner has GNU's utilities.
public sealed class The_test_workflows : IDisposable
{
    private readonly FakeRunner runner = new();

    public void Dispose() => runner.Dispose();

    [Fact]
    public async Task Put_micromamba_on_the_path_of_later_steps()
    {
        await runner.RunStepAsync(".github/scripts/install-micromamba.sh");

        (await runner.ShellAsync("""ls "$(cat "$GITHUB_PATH")" """)).ShouldBe("micromamba");
    }

    [Fact]
    public async Task Pass_only_options_that_the_test_script_accepts()
    {
        runner.CheckOut("test.sh");
        var matrix = File.ReadLines(Path.Combine(ManualBlock.Root, ".github/workflows/test.yml"))
            .Single(line => line.Contains(" options: [", StringComparison.Ordinal));

        foreach (var options in matrix.Split('[', ']')[1].Split(", "))
            (await runner.RunStepAsync($"./test.sh {options.Trim('"')} --servers")).ShouldEndWith("native");
    }

    [Theory]
    [InlineData("one\ntwo\n", 0)]
    [InlineData("one\r\ntwo\r\n", 1)]
    [InlineData("one\r\ntwo\n", 1)]
    public async Task Name_each_file_with_a_CRLF_line_end(string text, int exitCode)
    {
        runner.Write("page.md", text);
        await runner.ShellAsync("git init -q && git add page.md");

        var output = await runner.RunStepAsync(".github/scripts/check-line-ends.sh", exitCode);

        output.Contains("page.md", StringComparison.Ordinal).ShouldBe(exitCode != 0);
    }

    [Fact]
    public Task Fail_the_check_of_line_ends_if_Git_fails() => runner.RunStepAsync(".github/scripts/check-line-ends.sh", exitCode: 128);

    [Theory]
    [InlineData("", "7", "800000")]
    [InlineData("", "8999", "900000000")]
    [InlineData("", "9000", "100000")]
    [InlineData("42", "7", "42")]
    public async Task Run_a_suite_with_the_given_seed_or_a_fresh_one_and_fail_with_it(string input, string runNumber, string seed)
    {
        runner.Write("test.sh", "#!/usr/bin/env bash\necho \"ran $* with $COORDINATION_SEED\"; exit 3");
        (runner.StepVariables["SEED"], runner.Environment["GITHUB_RUN_NUMBER"]) = (input, runNumber);

        var output = await runner.RunStepAsync(".github/scripts/extended-suite.sh run locks", exitCode: 3);

        output.ShouldEndWith($"ran --full locks with {seed}");
        (await runner.ShellAsync("""cat "$GITHUB_STEP_SUMMARY" """)).ShouldBe($"COORDINATION_SEED={seed} ./test.sh --full locks");
    }

    [Fact]
    public async Task Give_the_suite_kubernetes_a_cluster()
    {
        runner.Write("test.sh", "#!/usr/bin/env bash\necho \"$(cat \"$KUBECONFIG\"), $COORDINATION_KUBERNETES_LOAD\"");

        (await runner.RunStepAsync(".github/scripts/extended-suite.sh run kubernetes")).ShouldEndWith("cluster, kind load docker-image");
    }

    [Fact]
    public async Task Give_the_tests_on_another_system_the_files_that_Linux_has_built_for_it()
    {
        runner.Write(
            "tests/Coordination.Testing.Tests/Systems/prepare.sh",
            "#!/usr/bin/env bash\nmkdir \"$1\"; echo \"$2\" >\"$1/system\""
        );
        runner.Write("tools/python3", "#!/usr/bin/env bash");
        runner.Write("tools/dotnet", "#!/usr/bin/env bash\necho \"${*: -2} on $(cat \"$COORDINATION_WINDOWS_FILES/system\")\"");
        runner.Environment["PATH"] = $"{runner.Workspace}/tools:{runner.Environment["PATH"]}";

        await runner.RunStepAsync(".github/scripts/other-system.sh prepare osx-arm64");
        await runner.ShellAsync("""rm -r "$RUNNER_TEMP/files" """);

        (await runner.RunStepAsync(".github/scripts/other-system.sh test")).ShouldBe("-trait long=windows on osx-arm64");
    }

    [Fact]
    public async Task Save_the_results_of_adjacent_suites_as_patches_that_apply_to_one_checkout()
    {
        const string Files = $"{SuiteResults.DataFile} {SuiteResults.Page}";
        runner.Write(SuiteResults.DataFile, "faults failed\nmatrix failed\n");
        runner.Write(SuiteResults.Page, "faults failed\nmatrix failed\n");
        await runner.ShellAsync($"git init -q && git add {Files}");

        foreach (var suite in new[] { "faults", "matrix" })
        {
            await runner.ShellAsync($"sed -i 's/{suite} failed/{suite} passed/' {Files}");
            await runner.RunStepAsync(".github/scripts/extended-suite.sh save");
            await runner.ShellAsync($"""cp "$RUNNER_TEMP/result.patch" {suite}.patch && git checkout -q -- {Files}""");
        }

        var applied = await runner.ShellAsync($"for patch in *.patch; do git apply --unidiff-zero $patch; done; cat {Files}");
        applied.ShouldBe("faults passed\nmatrix passed\nfaults passed\nmatrix passed");
    }
}
