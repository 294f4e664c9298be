using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>
/// Runs the release workflow's script on the command and the SDK that are already built. Its archive holds only a link to the command's
/// folder. <see cref="The_archive"/> runs the script on the self-contained archive, which takes minutes to build.
/// </summary>
[Trait("tier", "wide")]
public sealed class The_smoke_test_of_a_release : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-smoke-");

    [Fact]
    public async Task Passes_with_the_SDK_and_fails_with_the_command_s_output_without_it()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var terminal = new Terminal(
            folder.FullName,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["PATH"] = $"{Path.GetDirectoryName(NodeEnvironment.Current)}:{Environment.GetEnvironmentVariable("PATH")}",
                ["CLONE"] = Checkout.Root,
                ["BUILD"] = Feed.IsRelease ? "release" : "debug",
            }
        );

        var passed = await terminal.TypeAsync(
            """
            ln -s "$CLONE/artifacts/bin/Coordination.Host/$BUILD" coordination
            tar -czf coordination-1.2.3-linux-x64.tar.gz coordination
            mkdir package && cp -R "$CLONE"/sdks/typescript/{package.json,dist} package
            tar -czf coordination-agents-1.2.3.tgz package
            "$CLONE/.github/scripts/smoke-test.sh" . linux-x64
            """,
            Timeout,
            cancellationToken
        );
        var failed = await terminal.TypeAsync(
            """
            tar -czf coordination-agents-1.2.3.tgz package/package.json
            "$CLONE/.github/scripts/smoke-test.sh" . linux-x64 || echo "exit code $?"
            """,
            Timeout,
            cancellationToken
        );

        passed.ShouldContain("completed a run and served the monitor's page");
        failed.ShouldContain("ERR_MODULE_NOT_FOUND");
        failed.ShouldContain("before it served any agent");
        failed.ShouldEndWith("exit code 1\n");
    }

    public void Dispose() => folder.Delete(recursive: true);
}
