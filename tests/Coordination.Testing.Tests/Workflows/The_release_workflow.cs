using System.Runtime.Versioning;

namespace Coordination.Testing.Tests.Workflows;

/// <summary>
/// The steps of <c>release.yml</c>, on the files that <c>pack.sh</c> writes with fake compilers. Packages.Tests runs the smoke test on
/// the real command.
/// </summary>
[UnsupportedOSPlatform("windows")]
[Trait("tier", "ci")] // The runner has GNU's utilities.
public sealed class The_release_workflow : IAsyncLifetime
{
    private const string CompletedRun = """{"status":"completed","output":{"greeting":"Hello, Ada."}}""";
    private const string Page = "<script></script>";

    private readonly FakeRunner runner = new();

    public async ValueTask InitializeAsync()
    {
        runner.CheckOut("pack.sh");
        runner.CheckOut("eng/command.Dockerfile");
        runner.CheckOut("deploy/Chart.yaml");
        runner.CheckOut("deploy/values.yaml");
        runner.CheckOut("LICENSE");
        runner.CheckOut("sdks/python/src/coordination/_version.py");
        runner.CheckOut("sdks/typescript/package.json");
        runner.Write("src/Coordination.Monitor/web/dist/index.html.br", "");
        await runner.RunStepAsync("./pack.sh artifacts/release all");
        // An artifact does not keep the modes of its files.
        await runner.ShellAsync("chmod 644 artifacts/release/*");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release check");
        (runner.StepVariables["GH_TOKEN"], runner.StepVariables["GH_REPO"]) = ("github-secret", "team/coordination");
    }

    public ValueTask DisposeAsync()
    {
        runner.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Starts_every_archive_that_is_packed()
    {
        (runner.Environment["RUN_RESPONSE"], runner.Environment["PAGE_RESPONSE"]) = (CompletedRun, Page);
        var workflow = await runner.ShellAsync(@"sed -n 's/.*{ system: \([^,]*\),.*/\1/p' .github/workflows/release.yml");
        var packed = await runner.ShellAsync(@"ls artifacts/release | sed -n 's/^coordination-1.2.3-\([^.]*\).*/\1/p'");

        workflow.Split('\n').ShouldBe(packed.Split('\n'), ignoreOrder: true);
        foreach (var system in workflow.Split('\n'))
            await runner.RunStepAsync($".github/scripts/smoke-test.sh artifacts/release {system}");
    }

    [Fact]
    public async Task Starts_the_archive_for_musl_in_Alpine()
    {
        (runner.Environment["RUN_RESPONSE"], runner.Environment["PAGE_RESPONSE"]) = (CompletedRun, Page);

        var output = await runner.RunStepAsync(".github/scripts/smoke-test.sh artifacts/release linux-musl-x64");

        output.ShouldStartWith("In Alpine:\nThe archive for linux-musl-x64 completed a run");
    }

    [Fact, Trait("long", "overlap")]
    public async Task Packs_the_same_files_with_the_tools_of_macOS()
    {
        runner.UseToolsOfMacOS();

        await runner.ShellAsync("./pack.sh 'on a Mac' all");

        (await runner.ShellAsync("ls 'on a Mac'")).ShouldBe(await runner.ShellAsync("ls artifacts/release"));
        (await runner.ShellAsync("cd 'on a Mac' && shasum -a 256 -c SHA256SUMS")).ShouldContain("osx-arm64.tar.gz: OK");
        (await runner.ShellAsync("tar -tvf 'on a Mac'/*-osx-arm64.tar.gz")).ShouldMatch(
            @"(?m)^-rwx\S+ +\d+ 0 +0 .* coordination/coordination$"
        );
    }

    [Fact]
    public async Task Fails_with_the_command_s_output_as_soon_as_the_command_exits()
    {
        runner.Environment["DEV_ERROR"] = "Name a program after the options.";

        var output = await runner.RunStepAsync(".github/scripts/smoke-test.sh artifacts/release linux-x64", exitCode: 1);

        output.ShouldContain("exited with code 2");
        output.ShouldContain("Name a program after the options.");
    }

    [Theory]
    [InlineData("""{"status":"failed"}""", Page, "Expected a completed run")]
    [InlineData(CompletedRun, "<h1>The page was not built</h1>", "Expected the monitor's page")]
    public async Task Fails_if_the_command_gives_a_wrong_response(string run, string page, string error)
    {
        (runner.Environment["RUN_RESPONSE"], runner.Environment["PAGE_RESPONSE"]) = (run, page);

        (await runner.RunStepAsync(".github/scripts/smoke-test.sh artifacts/release linux-x64", exitCode: 1)).ShouldContain(error);
    }

    [Fact]
    public async Task Publishes_to_every_registry_and_can_be_run_again()
    {
        SetSecrets();

        await PublishAsync();
        await PublishAsync();

        await ShouldHaveCompleteReleaseAsync();
        (await RemoteAsync("ls nuget")).ShouldBe("Coordination.1.2.3.nupkg\nCoordination.Tool.1.2.3.nupkg");
        (await RemoteAsync("ls pypi")).ShouldBe("coordination_agents-1.2.3-py3-none-any.whl");
        (await RemoteAsync("ls npm")).ShouldBe("coordination-agents-1.2.3.tgz");
        (await RemoteAsync("cat image/command:1.2.3")).ShouldBe("linux/amd64\nlinux-x64\nlinux/arm64\nlinux-arm64");
        (await RemoteAsync("cat chart/team/coordination-1.2.3.tgz")).ShouldBe(
            "1.2.3 1.2.3\nimage: \"registry.example.org/team/command:1.2.3\"\n  manualUrl: \"https://github.com/team/coordination/blob/v1.2.3/docs\""
        );
    }

    [Theory, InlineData(""), InlineData("expired")]
    public async Task Needs_no_valid_secret_for_a_registry_that_trusts_it(string secret)
    {
        (runner.Environment["ACTIONS_ID_TOKEN_REQUEST_URL"], runner.Environment["TRUSTING"]) = ("identity", "pypi npm");
        (runner.StepVariables["PYPI_TRUSTED"], runner.StepVariables["NPM_TRUSTED"]) = ("true", "true");
        (runner.StepVariables["TWINE_PASSWORD"], runner.StepVariables["NODE_AUTH_TOKEN"]) = (secret, secret);

        await PublishAsync();

        (await RemoteAsync("ls pypi")).ShouldBe("coordination_agents-1.2.3-py3-none-any.whl");
        (await RemoteAsync("ls npm")).ShouldBe("coordination-agents-1.2.3.tgz");
    }

    [Fact]
    public async Task Gives_only_the_publishing_job_an_identity_and_exchanges_it_for_NuGet_s_key()
    {
        var jobs = (await runner.ShellAsync("cat .github/workflows/release.yml")).Split("\n  publish:\n");

        jobs[0].ShouldNotContain("id-token");
        jobs[1].ShouldContain("id-token: write");
        jobs[1].ShouldMatch(@"(?s)id: nuget\n.*uses: NuGet/login@.*NUGET_API_KEY: \$\{\{ steps\.nuget\.outputs\.NUGET_API_KEY ");
    }

    [Fact]
    public async Task Puts_the_chart_into_another_folder_if_the_image_has_its_name()
    {
        SetSecrets();
        runner.StepVariables["IMAGE"] = "registry.example.org/team/coordination";
        runner.StepVariables["CHARTS"] = "registry.example.org/team/charts";

        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release chart");

        (await RemoteAsync("ls chart/team/charts")).ShouldBe("coordination-1.2.3.tgz");
    }

    [Fact]
    public async Task Skips_each_registry_that_has_no_secret()
    {
        await PublishAsync();

        await ShouldHaveCompleteReleaseAsync();
        (await RemoteAsync("ls")).ShouldBe("github\nrelease-state");
    }

    [Fact]
    public async Task Keeps_the_release_a_draft_until_a_failed_upload_is_repeated()
    {
        runner.Environment["FAILING_UPLOAD"] = "coordination-1.2.3-osx-x64.tar.gz";
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release github", exitCode: 1);
        (await RemoteAsync("cat release-state")).ShouldBe("draft");

        runner.Environment.Remove("FAILING_UPLOAD");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release github");

        await ShouldHaveCompleteReleaseAsync();
    }

    [Theory]
    [InlineData("NUGET_API_KEY", "expired", "nuget", "401")]
    [InlineData("TWINE_PASSWORD", "expired", "pypi", "401")]
    [InlineData("NODE_AUTH_TOKEN", "expired", "npm", "401")]
    [InlineData("IMAGE_TOKEN", "expired", "image", "401")]
    [InlineData("IMAGE", "team/command", "image", "IMAGE has a registry")]
    [InlineData("IMAGE_TOKEN", "expired", "chart", "401")]
    [InlineData("IMAGE", "registry.example.org/team/coordination", "chart", "would replace the image")]
    [InlineData("CHARTS", "oci://registry.example.org/charts", "chart", "a folder of the image's registry")]
    [InlineData("NPM_TRUSTED", "yes", "npm", "Set it to true or false")]
    [InlineData("PYPI_TRUSTED", "true", "pypi", "id-token: write")]
    public async Task Fails_if_a_registry_s_setting_is_wrong(string variable, string value, string target, string error)
    {
        SetSecrets();
        runner.StepVariables[variable] = value;

        (await runner.RunStepAsync($".github/scripts/publish.sh artifacts/release {target}", exitCode: 1)).ShouldContain(error);
    }

    [Fact]
    public async Task Refuses_a_tag_that_names_another_version()
    {
        runner.Environment["GITHUB_REF_NAME"] = "v1.2.4";

        var output = await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release check", exitCode: 1);

        output.ShouldEndWith("The tag v1.2.4 does not name this commit's version. pack.sh wrote Coordination.Tool.1.2.3.nupkg");
    }

    [Fact]
    public async Task Publishes_nothing_if_a_file_is_damaged()
    {
        runner.Write("artifacts/release/coordination-1.2.3-win-x64.zip", "damaged");

        (await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release github", exitCode: 1)).ShouldContain(
            "win-x64.zip: FAILED"
        );

        (await RemoteAsync("ls")).ShouldBeEmpty();
    }

    private void SetSecrets()
    {
        runner.StepVariables["NUGET_API_KEY"] = "nuget-secret";
        runner.StepVariables["TWINE_PASSWORD"] = "pypi-secret";
        runner.StepVariables["NODE_AUTH_TOKEN"] = "npm-secret";
        runner.StepVariables["IMAGE_TOKEN"] = "image-secret";
        runner.StepVariables["IMAGE_USER"] = "publisher";
        runner.StepVariables["IMAGE"] = "registry.example.org/team/command";
    }

    private async Task PublishAsync()
    {
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release github");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release nuget");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release pypi");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release npm");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release image");
        await runner.RunStepAsync(".github/scripts/publish.sh artifacts/release chart");
    }

    private async Task ShouldHaveCompleteReleaseAsync()
    {
        (await RemoteAsync("cat release-state")).ShouldBe("published");
        (await RemoteAsync("ls github")).ShouldBe(await runner.ShellAsync("ls artifacts/release"));
        // The checksums cover every other file.
        await RemoteAsync("""cd github && [ "$(sha256sum $(ls | grep -v SHA256SUMS))" = "$(cat SHA256SUMS)" ]""");
    }

    private Task<string> RemoteAsync(string commands) => runner.ShellAsync($"""cd "$REMOTE"; {commands}""");
}
