using System.CommandLine.Parsing;

namespace Coordination.Host.CommandLine;

/// <summary>Replaces each <c>@FILE</c> of one command line with the file's arguments. The parser's own reader has no limits.</summary>
internal sealed class ResponseFiles
{
    // Files can name each other in a cycle.
    private const int MaxFiles = 100;
    private int files;

    public bool TryRead(string path, out IReadOnlyList<string>? words, out string? fault)
    {
        (words, fault) = (null, null);
        if (++files > MaxFiles)
        {
            fault = $"{path} was not read: a command can use at most {MaxFiles} response files.";
            return false;
        }
        try
        {
            var lines = TextFile.Read(path, FileLimits.Arguments).Split(['\r', '\n'], StringSplitOptions.TrimEntries);
            words = [.. lines.Where(line => line is [not '#', ..]).SelectMany(CommandLineParser.SplitCommandLine)];
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            fault = $"A response file cannot be read: {error.Message}";
            return false;
        }
    }
}
