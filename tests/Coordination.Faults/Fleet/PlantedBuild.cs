using System.Diagnostics;
using Coordination.Testing;

namespace Coordination.Faults;

/// <summary>Builds the fleet's program with the product's planted bugs, which no other build contains.</summary>
internal static class PlantedBuild
{
    private const string Project = "Coordination.Faults.Node";

    /// <summary>Builds incrementally into <c>artifacts/planted</c>, and returns the program's path.</summary>
    public static async Task<string> BuildAsync(CancellationToken ct)
    {
        string[] arguments =
        [
            "build",
            $"tests/{Project}",
            "-c",
            "Release",
            "-v",
            "quiet",
            "-nodeReuse:false",
            "-p:PlantedBugs=true",
            "-p:FullChecks=false",
        ];
        using var build = Process.Start(
            new ProcessStartInfo("dotnet", arguments)
            {
                WorkingDirectory = ManualBlock.Root,
                UseShellExecute = false,
                RedirectStandardOutput = true,
            }
        )!;
        var output = await build.StandardOutput.ReadToEndAsync(ct);
        await build.WaitForExitAsync(ct);
        return build.ExitCode == 0
            ? Path.Combine(ManualBlock.Root, "artifacts", "planted", "bin", Project, "release", Project)
            : throw new InvalidOperationException($"The build with planted bugs failed:\n{output}");
    }
}
