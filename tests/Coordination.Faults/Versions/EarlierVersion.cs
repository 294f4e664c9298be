using System.Diagnostics;
using System.Formats.Tar;

namespace Coordination.Faults.Versions;

/// <summary>The fleet's node program as it was at a commit, built from this clone's history into a temporary folder; disposing removes it.</summary>
/// <remarks>COORDINATION_RELEASE_CHECKOUT may name a checkout of the commit with a finished Release build, which is then reused.</remarks>
public sealed class EarlierVersion : IAsyncDisposable
{
    private const string Project = "Coordination.Faults.Node";
    private readonly DirectoryInfo folder;
    private readonly bool isTemporary;

    private EarlierVersion(DirectoryInfo folder, bool isTemporary) => (this.folder, this.isTemporary) = (folder, isTemporary);

    public string Program => Path.Combine(folder.FullName, "artifacts", "bin", Project, "release", Project);

    /// <param name="commit">All forty digits: by them alone a server gives out a single commit.</param>
    /// <param name="within">A folder of the clone.</param>
    /// <param name="adapt">Changes the program before it is built. It gets the folders of today's project and of the earlier one.</param>
    public static async Task<EarlierVersion> BuildAsync(
        string commit,
        string within,
        CancellationToken ct,
        Action<string, string>? adapt = null
    )
    {
        var clone = (await RunAsync("git", within, ct, "rev-parse", "--show-toplevel")).Output.Trim();
        if (clone.Length == 0)
        {
            throw new InvalidOperationException(
                $"Commit {commit} is needed, and this is no git clone: run it in a clone with its history."
            );
        }

        if ((await RunAsync("git", clone, ct, "cat-file", "-e", $"{commit}^{{commit}}")).ExitCode != 0)
        {
            throw new InvalidOperationException(
                $"Commit {commit} is not in this clone. 'git fetch --depth 1 origin {commit}' gets it, or 'git fetch --unshallow' the whole history."
            );
        }

        if (
            adapt is null
            && Environment.GetEnvironmentVariable("COORDINATION_RELEASE_CHECKOUT") is { Length: > 0 } built
            && (await RunAsync("git", built, ct, "rev-parse", "HEAD")).Output.Trim() == commit
        )
        {
            return new EarlierVersion(new DirectoryInfo(built), isTemporary: false);
        }

        var version = new EarlierVersion(Directory.CreateTempSubdirectory("coordination-version-"), isTemporary: true);
        try
        {
            var archive = Path.Combine(version.folder.FullName, "source.tar");
            Check(await RunAsync("git", clone, ct, "archive", "--format=tar", $"--output={archive}", commit));
            await TarFile.ExtractToDirectoryAsync(archive, version.folder.FullName, overwriteFiles: false, ct);
            // The release names an older SDK. Today's SDK builds it for its own framework, and today's runtime runs it.
            File.Delete(Path.Combine(version.folder.FullName, "global.json"));
            adapt?.Invoke(Path.Combine(clone, "tests", Project), Path.Combine(version.folder.FullName, "tests", Project));
            Check(
                await RunAsync(
                    "dotnet",
                    version.folder.FullName,
                    ct,
                    "build",
                    $"tests/{Project}",
                    "-c",
                    "Release",
                    "-v",
                    "quiet",
                    "--nologo",
                    // The release passed its analyzers when it was made, and no node shows the monitor's page.
                    "-p:RunAnalyzers=false",
                    "-p:SkipWeb=true",
                    "-p:TreatWarningsAsErrors=false",
                    "-p:RollForward=Major"
                )
            );
            return version;
        }
        catch
        {
            await version.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync()
    {
        if (isTemporary)
        {
            folder.Delete(recursive: true);
        }

        return ValueTask.CompletedTask;
    }

    private static void Check((int ExitCode, string Output, string Command) done)
    {
        if (done.ExitCode != 0)
        {
            throw new InvalidOperationException($"'{done.Command}' ended with {done.ExitCode}:\n{done.Output}");
        }
    }

    private static async Task<(int ExitCode, string Output, string Command)> RunAsync(
        string program,
        string folder,
        CancellationToken ct,
        params string[] arguments
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // A build server that outlives the build would keep the folder in use.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(ct), process.StandardError.ReadToEndAsync(ct));
        await process.WaitForExitAsync(ct);
        return (
            process.ExitCode,
            process.ExitCode == 0 ? await output : await output + await errors,
            $"{program} {string.Join(' ', arguments)}"
        );
    }
}
