using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.Versioning;

namespace Coordination.Testing.Tests;

/// <summary><c>./test.sh --servers</c> on a PATH whose only <c>docker</c> is the test's.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class The_choice_of_servers : IDisposable
{
    // Docker 28 without an engine prints a format that does not name the server, and exits with 1 either way.
    private const string ClientOnly = """
        case $3 in *.Server*) echo ;; *) echo "$3" ;; esac
        echo 'Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?' >&2
        exit 1
        """;
    private const string Engine = """case $3 in *.Server.Version*) echo 28.2.2 ;; *) echo "$3" ;; esac""";

    private readonly DirectoryInfo path = Directory.CreateTempSubdirectory("coordination-path-");

    [Theory]
    [InlineData(null, "", "native")]
    [InlineData(ClientOnly, "", "native")]
    [InlineData(ClientOnly, "--both", "native")]
    [InlineData(Engine, "", "containers")]
    [InlineData(Engine, "--all", "containers")]
    [InlineData(Engine, "--all --native", "native")]
    [InlineData(Engine, "--both", "containers native")]
    [InlineData(Engine, "--native", "native")]
    public async Task Is_containers_only_where_an_engine_answers(string? docker, string option, string servers)
    {
        var (exitCode, output, _) = await ChooseAsync(docker, option);

        (exitCode, output.TrimEnd().Split('\n')[^1]).ShouldBe((0, servers));
    }

    [Fact]
    public async Task Ends_with_one_line_and_a_remedy_where_containers_are_asked_for_without_an_engine()
    {
        var (exitCode, _, errors) = await ChooseAsync(ClientOnly, "--containers");

        exitCode.ShouldBe(2);
        errors.TrimEnd().Split('\n').ShouldHaveSingleItem().ShouldContain("./test.sh --native");
    }

    public void Dispose() => path.Delete(recursive: true);

    private async Task<(int ExitCode, string Output, string Errors)> ChooseAsync(
        string? docker,
        string option,
        [CallerFilePath] string here = ""
    )
    {
        var ct = TestContext.Current.CancellationToken;
        foreach (var tool in new[] { "dirname", "date" })
            File.CreateSymbolicLink(
                Path.Combine(path.FullName, tool),
                File.Exists($"/usr/bin/{tool}") ? $"/usr/bin/{tool}" : $"/bin/{tool}"
            );
        if (docker is not null)
        {
            var file = Path.Combine(path.FullName, "docker");
            await File.WriteAllTextAsync(file, $"#!/bin/sh\n{docker}\n", ct);
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
        var script = Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "test.sh");
        var start = new ProcessStartInfo("/bin/bash", [script, "--servers", .. option.Split(' ', StringSplitOptions.RemoveEmptyEntries)])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PATH"] = path.FullName },
        };
        using var process = Process.Start(start)!;
        var printed = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(ct), process.StandardError.ReadToEndAsync(ct));
        await process.WaitForExitAsync(ct);
        return (process.ExitCode, printed[0], printed[1]);
    }
}
