using System.Diagnostics;

namespace Coordination.TestRun;

/// <summary>Queries the working tree. Each method returns null outside a Git clone.</summary>
internal sealed class Git(string root)
{
    public async Task<string?> CommitAsync() => (await RunAsync("rev-parse", "--short=8", "HEAD"))?[0].Trim();

    /// <summary>Lists the files that differ from the last commit, including untracked ones.</summary>
    public async Task<IReadOnlyList<string>?> UncommittedFilesAsync() =>
        await RunAsync("diff", "--name-only", "--no-renames", "--relative", "-z", "HEAD") is { } changed
            ? [.. changed, .. await RunAsync("ls-files", "--others", "--exclude-standard", "-z") ?? []]
            : null;

    public async Task<IReadOnlyList<string>?> FilesOfLastCommitAsync() =>
        await RunAsync("diff", "--name-only", "--no-renames", "--relative", "-z", "HEAD~", "HEAD");

    private async Task<string[]?> RunAsync(params string[] arguments)
    {
        if (!Path.Exists(Path.Combine(root, ".git")))
            return null;
        using var git = Process.Start(
            new ProcessStartInfo("git", arguments)
            {
                WorkingDirectory = root,
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var printed = await Task.WhenAll(git.StandardOutput.ReadToEndAsync(), git.StandardError.ReadToEndAsync());
        await git.WaitForExitAsync();
        return git.ExitCode == 0 ? printed[0].Split('\0', StringSplitOptions.RemoveEmptyEntries) : null;
    }
}
