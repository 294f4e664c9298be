using System.Net;
using System.Net.Sockets;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests;

/// <summary>The tests of each SDK run <c>dev</c> with a program.</summary>
public sealed class When_dev_cannot_start : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("dev", "Name a program")]
    [InlineData("dev --prot 1 -- agent", "Name a program")]
    [InlineData("dev --port 70000 -- agent", "--port must be")]
    [InlineData("dev --database Host=db;Password=secret -- agent", "names no SQLite file")]
    [InlineData("dev --tools missing.json -- agent", "ToolsFile")]
    public async Task A_wrong_argument_is_named_and_nothing_is_created(string line, string reason)
    {
        var typed = await TypeAsync(line);

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(reason);
        Directory.GetFileSystemEntries(folder).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_taken_port_is_refused_before_the_program_starts()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        var typed = await TypeAsync($"dev --port {((IPEndPoint)taken.LocalEndpoint).Port} -- no-such-program");

        typed.ExitCode.ShouldBe(ExitCode.Failed);
        typed.Error.ShouldContain("Give another one with --port");
    }

    [Fact]
    public async Task A_program_that_does_not_exist_is_named() =>
        (await TypeAsync("dev --port 0 -- no-such-program")).Error.ShouldStartWith("The program 'no-such-program' cannot be started");

    private Task<Typed> TypeAsync(string line) =>
        Typed.RunAsync([], line.Split(' '), folder: folder, cancellationToken: TestContext.Current.CancellationToken);
}
