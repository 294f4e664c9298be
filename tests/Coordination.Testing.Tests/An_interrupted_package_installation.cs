using System.Diagnostics;
using System.Runtime.Versioning;

namespace Coordination.Testing.Tests;

/// <summary>Runs <c>tests/apt-install.sh</c> in a temporary root, with an <c>apt-get</c> that signals the script's process group.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("tier", "ci")] // It needs setsid, which only Linux has.
public sealed class An_interrupted_package_installation : IDisposable
{
    private const string AptGet = """
        #!/bin/bash
        case $* in update* | *--download-only*) exit 0 ;; esac
        usr/sbin/policy-rc.d
        verdict=$?
        kill -s "$SIGNAL" -- "-$PPID"
        echo "installed under policy $verdict"
        """;

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("coordination-apt-");

    private string Policy => Path.Combine(root.FullName, "usr", "sbin", "policy-rc.d");

    [Theory]
    [InlineData("INT")]
    [InlineData("TERM")]
    [InlineData("HUP")]
    public async Task Finishes_without_starting_a_service_and_removes_its_policy(string signal)
    {
        (await InstallAsync(signal)).ShouldBe((130, "installed under policy 101"));

        File.Exists(Policy).ShouldBeFalse();
    }

    [Fact]
    public async Task Blocks_no_service_after_SIGKILL_and_is_cleaned_up_by_the_next_one()
    {
        await InstallAsync("KILL");

        (await RunAsync(new ProcessStartInfo(Policy))).ExitCode.ShouldBe(0);
        await InstallAsync("TERM");
        File.Exists(Policy).ShouldBeFalse();
    }

    [Fact]
    public async Task Keeps_the_policy_that_the_machine_had()
    {
        WriteProgram(Policy, "#!/bin/sh\nexit 104");

        await InstallAsync("TERM");

        (await RunAsync(new ProcessStartInfo(Policy))).ExitCode.ShouldBe(104);
    }

    public void Dispose() => root.Delete(recursive: true);

    private static void WriteProgram(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, output.Trim());
    }

    private Task<(int ExitCode, string Output)> InstallAsync(string signal)
    {
        var programs = Path.GetDirectoryName(Policy)!;
        WriteProgram(Path.Combine(programs, "apt-get"), AptGet);
        // A test run in the background inherits ignored signals, which a shell cannot trap.
        return RunAsync(
            new ProcessStartInfo(
                "env",
                ["--default-signal", "setsid", Path.Combine(ManualBlock.Root, "tests", "apt-install.sh"), "a-server"]
            )
            {
                WorkingDirectory = root.FullName,
                Environment =
                {
                    ["PATH"] = $"{programs}:/usr/bin:/bin",
                    ["COORDINATION_APT_ROOT"] = root.FullName,
                    ["SIGNAL"] = signal,
                },
            }
        );
    }
}
