using System.CommandLine.Parsing;

namespace TicketTriage.Running;

/// <summary>Replaces <c>@FILE</c> with the file's arguments. The parser's own reader has no size limit.</summary>
internal static class ResponseFile
{
    private const int MaxCharacters = 1024 * 1024;

    public static bool TryRead(string path, out IReadOnlyList<string>? words, out string? fault)
    {
        (words, fault) = (null, null);
        try
        {
            using var reader = File.OpenText(path);
            var text = new char[MaxCharacters + 1];
            var length = reader.ReadBlock(text);
            if (length > MaxCharacters)
            {
                fault = $"{path} is larger than the limit of 1 MB.";
                return false;
            }

            var lines = new string(text, 0, length).Split('\n', StringSplitOptions.TrimEntries);
            words = [.. lines.Where(line => line is [not '#', ..]).SelectMany(CommandLineParser.SplitCommandLine)];
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            fault = error.Message;
            return false;
        }
    }
}
