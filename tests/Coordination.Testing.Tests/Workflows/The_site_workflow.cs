using System.Runtime.Versioning;

namespace Coordination.Testing.Tests.Workflows;

/// <summary>The step of <c>site.yml</c>, with stubs that print their calls. <c>test.sh</c> runs it with the real tools.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("tier", "ci")] // The runner has GNU's utilities.
public sealed class The_site_workflow : IDisposable
{
    private const string Stub = """
        #!/usr/bin/env bash
        call="${0##*/} $*"
        echo "$call" >>"$HOME/calls"
        [[ $call != "$FAILING_CALL"* ]]
        """;

    private readonly FakeRunner runner = new();

    public The_site_workflow()
    {
        runner.CheckOut("site/build.sh");
        runner.CheckOut("site/package-lock.json");
        runner.Write("artifacts/bin/Coordination.Monitor/release/Coordination.Monitor.xml", "");
        runner.Write("site/node_modules/.bin/vitepress", Stub);
        foreach (var tool in new[] { "dotnet", "node", "npm", "python" })
            runner.Write($"stubs/{tool}", Stub);
        runner.Write("stubs/micromamba", "#!/usr/bin/env bash\nmkdir -p \"$5/bin\" && cp ../stubs/{node,python} \"$5/bin\"");
        runner.Environment["PATH"] = $"{runner.Workspace}/stubs:{runner.Environment["PATH"]}";
        runner.Environment["FAILING_CALL"] = "none";
    }

    public void Dispose() => runner.Dispose();

    [Fact]
    public async Task Installs_its_tools_and_compiles_the_packages_before_it_builds()
    {
        await runner.RunStepAsync("./site/build.sh");

        var calls = (await runner.ShellAsync("cat ~/calls")).Split('\n');
        calls[0].ShouldStartWith("npm ci");
        calls[1].ShouldBe("dotnet build ../src/library.slnf -c Release");
        calls[^2..].ShouldBe(["node src/prepare.ts", "vitepress build"]);
    }

    [Theory]
    [InlineData("dotnet docfx")]
    [InlineData("python api/python.py")]
    [InlineData("node src/prepare.ts")]
    public async Task Fails_if_a_reference_or_the_check_of_links_does(string call)
    {
        runner.Environment["FAILING_CALL"] = call;

        await runner.RunStepAsync("./site/build.sh", exitCode: 1);

        (await runner.ShellAsync("cat ~/calls")).ShouldNotContain("vitepress");
    }
}
