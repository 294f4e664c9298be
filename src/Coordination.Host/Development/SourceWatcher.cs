using System.IO.Enumeration;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Development;

/// <summary>
/// Polls a folder for edits of source files. The system's notifications cannot omit folders such as <c>node_modules</c>, and do not cross some mounts of
/// containers. Other files do not count, because agents write their data beside their code.
/// </summary>
/// <param name="folder">The folder, with those below it.</param>
/// <param name="patterns">The names of further files.</param>
internal sealed class SourceWatcher(string folder, string[] patterns) : IDisposable
{
    private const int MaxFiles = 20_000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);
    private static readonly string[] Extensions = [".py", ".js", ".mjs", ".cjs", ".jsx", ".ts", ".mts", ".cts", ".tsx"];
    private static readonly string[] OmittedFolders = ["node_modules", "__pycache__", "site-packages", "dist", "build"];

    private static readonly StringComparer Names = OperatingSystem.IsLinux() ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;

    private CancellationTokenSource? edit;

    /// <summary>Returns a token that fires when the files differ from now, and have stopped changing.</summary>
    /// <exception cref="CommandFailure">The folder has too many files.</exception>
    public CancellationToken NextEdit()
    {
        Dispose();
        var files = Read();
        if (files.Count > MaxFiles)
            throw new CommandFailure(
                ExitCode.Usage,
                $"--watch covers up to {MaxFiles:N0} files, and {folder} has more. Start it in the program's folder."
            );
        edit = new CancellationTokenSource();
        _ = WatchAsync(files, edit);
        return edit.Token;
    }

    public void Dispose() => edit?.Cancel();

    private async Task WatchAsync(HashSet<SourceFile> original, CancellationTokenSource edited)
    {
        for (var previous = original; !edited.IsCancellationRequested; )
        {
            await Task.Delay(Interval, CancellationToken.None);
            var current = Read();
            if (!current.SetEquals(original) && current.SetEquals(previous))
                await edited.CancelAsync();
            previous = current;
        }
    }

    private HashSet<SourceFile> Read()
    {
        try
        {
            var files = new FileSystemEnumerable<SourceFile>(
                folder,
                (ref entry) => new(entry.ToFullPath(), entry.Length, entry.LastWriteTimeUtc),
                new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None }
            )
            {
                ShouldIncludePredicate = (ref entry) => !entry.IsDirectory && IsWatched(entry.ToFullPath(), IsHidden(ref entry)),
                ShouldRecursePredicate = (ref entry) =>
                    !IsHidden(ref entry)
                    && !entry.Attributes.HasFlag(FileAttributes.ReparsePoint)
                    && !OmittedFolders.Contains(entry.FileName.ToString(), Names)
                    && !File.Exists(Path.Combine(entry.ToFullPath(), "pyvenv.cfg")),
            };
            return [.. files.Take(MaxFiles + 1)];
        }
        catch (IOException)
        {
            // The folder is being replaced, which is an edit.
            return [];
        }
    }

    /// <summary>On Windows, only an attribute makes an entry hidden.</summary>
    private static bool IsHidden(ref FileSystemEntry entry) => entry.FileName.StartsWith('.') || entry.IsHidden;

    private bool IsWatched(string path, bool isHidden) =>
        (!isHidden && Extensions.Contains(Path.GetExtension(path), Names) && !IsCompiled(path))
        || patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, Path.GetFileName(path)));

    /// <summary>A launcher that compiles TypeScript in place would otherwise restart itself for ever.</summary>
    private static bool IsCompiled(string path) =>
        path.EndsWith(".d.ts", StringComparison.OrdinalIgnoreCase)
        || (path.EndsWith("js", StringComparison.OrdinalIgnoreCase) && File.Exists($"{path[..^2]}ts"));

    private sealed record SourceFile(string Path, long Length, DateTimeOffset WrittenAt);
}
